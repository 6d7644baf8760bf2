// Which failures pass by themselves, and how a client waits for that.
#pragma once

#include "base/status.h"
#include "client/http_client.h"
#include "client/timeouts.h"

namespace kalamdb::client {

// No answer came, or none that could be read. The server may have executed the request.
inline bool IsNetworkError(ErrorCode code) {
  return code == ErrorCode::kUnavailable || code == ErrorCode::kTimeout;
}

// The same request may succeed later.
inline bool IsTemporary(ErrorCode code) {
  return IsNetworkError(code) || code == ErrorCode::kTooMany;
}

// The result of the SQL `request` that `http` has just sent. If it is a network error after which
// a write may have been done, its message says so.
Result<HttpResponse> NoteLostWrite(const HttpClient& http, const HttpRequest& request,
                                   Result<HttpResponse> response);
// Whether `error` is such an error.
bool IsLostWrite(const Status& error);

// False when the descriptor `stop` is readable before the deadline. It may be -1.
bool SleepUntil(Deadline deadline, int stop);

// Like HttpClient::Send. A request that a limit per second refuses has not run, so it is sent again
// a second later, up to five times. An interrupt ends the wait and returns the refusal.
Result<HttpResponse> SendWithinRate(HttpClient* http, const HttpRequest& request);

}  // namespace kalamdb::client
