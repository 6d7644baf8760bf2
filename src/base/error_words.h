// Words in messages by which our own clients recognise an error that has no code of its own on the
// wire. The server and the client library both use these constants, so that they cannot drift apart.
#pragma once

#include <string_view>

namespace kalamdb::error_words {

// Begins the message of kTableNotFound.
inline constexpr std::string_view kUnknownTable = "Table not found";
// Is in the refusal of a statement that writes too many rows at once.
inline constexpr std::string_view kTooManyWrites = "execution.max_user_writes";
// Is the refusal of a statement that is too large even for an idle server.
inline constexpr std::string_view kNeverFits = "needs more memory than execution.memory_limit";
// Begins the refusal of a request whose body is too large.
inline constexpr std::string_view kBodyTooLarge = "Request body exceeds";
// Is in the refusal of a request that came too soon. Nothing of it was done.
inline constexpr std::string_view kRateLimit = "rate_limit.max_";
// Is in the refusal of `last_rows` for a live query that the server runs again after each change.
inline constexpr std::string_view kLastRowsOfAnswer = "last_rows is for the rows of one table";
// Begins the message of kNotImplemented.
inline constexpr std::string_view kNotImplemented = "Not implemented: ";

}  // namespace kalamdb::error_words
