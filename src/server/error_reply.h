// From an error to what an HTTP client is told: status, wire code, text, and whether a caller
// without admin rights may read that text (docs/http.md, "Errors").
#pragma once

#include <string>
#include <string_view>

#include "auth/authenticator.h"
#include "base/ids.h"
#include "engine/answer.h"
#include "server/response.h"

namespace kalamdb::server {

struct ErrorReply {
  int http_status = 400;
  std::string_view code;  // SCREAMING_SNAKE_CASE
  std::string message;
  std::string details;  // empty: not sent
};

// `details` is where the error lies, `line L, column C` of the request's text, when that is known;
// then, of running statements and for admins, their text with passwords blanked: `line 2, column 8:
// SELECT ...`.
ErrorReply MakeErrorReply(const engine::Failure& failure, Role role);
// For a token that is refused. Every endpoint that answers with the envelope of SQL says it so.
ErrorReply TokenErrorReply(auth::AuthFailure failure);
// {"status":"error","results":[],"took":0.97,"error":{...}}
Response ErrorResponse(const ErrorReply& reply, double took_millis);
// The same for an error that belongs to no statement.
Response ErrorResponse(Status status, Role role);
// Appends `"error":{...}` without a comma.
void AppendErrorObject(std::string* out, const ErrorReply& reply);
// Milliseconds with at most three decimals.
void AppendTook(std::string* out, double millis);

}  // namespace kalamdb::server
