// See retry.h.
#include "client/retry.h"

#include <poll.h>

#include <algorithm>
#include <climits>

#include "client/server_error.h"

namespace kalamdb::client {
namespace {

constexpr std::string_view kLostWrite =
    ". The statement may have taken effect; check before you repeat it";

// Other answers with the status 429 may come after some statements of the request have run.
bool IsOverRatePerSecond(const HttpResponse& response) {
  if (response.status != 429) return false;
  const std::string* const wait = response.Header("retry-after");
  return wait != nullptr && *wait == "1" && CameTooSoon(response.body);
}

}  // namespace

Result<HttpResponse> NoteLostWrite(const HttpClient& http, const HttpRequest& request,
                                   Result<HttpResponse> response) {
  if (!IsNetworkError(response.code()) || !http.reached() || request.idempotent) return response;
  return Status(response.code(), std::string(response.status().message()).append(kLostWrite));
}

bool IsLostWrite(const Status& error) {
  return IsNetworkError(error.code()) && error.message().ends_with(kLostWrite);
}

bool SleepUntil(Deadline deadline, int stop) {
  pollfd entry{stop, POLLIN, 0};
  do {
    const int64_t left =
        std::chrono::ceil<std::chrono::milliseconds>(deadline - Clock::now()).count();
    if (poll(&entry, 1, static_cast<int>(std::clamp<int64_t>(left, 0, INT_MAX))) > 0) return false;
  } while (Clock::now() < deadline);
  return true;
}

Result<HttpResponse> SendWithinRate(HttpClient* http, const HttpRequest& request) {
  constexpr int kMostPauses = 5;
  constexpr std::chrono::milliseconds kPause(1050);  // safely into the server's next second
  for (int pauses = 0;; ++pauses) {
    Result<HttpResponse> response = http->Send(request);
    if (!response.ok() || !IsOverRatePerSecond(*response) || pauses == kMostPauses ||
        !SleepUntil(In(kPause), http->interrupt())) {
      return response;
    }
  }
}

}  // namespace kalamdb::client
