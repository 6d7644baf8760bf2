// What an error answer of an HTTP route says: its text, and the Reason that its code or its words
// (base/error_words.h) stand for.
#pragma once

#include <string>
#include <string_view>

#include "base/status.h"

namespace kalamdb::client {

// What an error answer of any route says: error.message, message, error, or the body itself, on one
// line.
std::string ErrorText(std::string_view body);

// Takes "Statement 2 failed: " off the message and returns the number; 0 if it is not there.
size_t TakeStatementNumber(std::string_view* message);

// kNoLeader, kTooMuchAtOnce, kUndefinedTable, kUnsupportedSyntax, or kNone for all other errors.
Reason ReasonOf(std::string_view code, std::string_view message);
// The same for the body of an error answer of any route.
Reason ReasonOf(std::string_view body);

// "Server error (503): ...", with its reason.
Status ServerError(ErrorCode code, int http_status, std::string_view body);

// Of an answer with the status 429: whether the request only came too soon, and nothing of it was done.
bool CameTooSoon(std::string_view body);

}  // namespace kalamdb::client
