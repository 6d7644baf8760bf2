// Errors as PostgreSQL's clients know them: a five-character SQLSTATE and a message.
#pragma once

#include <string>
#include <string_view>

#include "base/ids.h"
#include "base/status.h"

namespace kalamdb::postgres {

// The states that do not come from a Status.
inline constexpr std::string_view kSuccess = "00000";
inline constexpr std::string_view kWarning = "01000";
inline constexpr std::string_view kTransactionOpen = "25001";
inline constexpr std::string_view kProtocolViolation = "08P01";
inline constexpr std::string_view kInvalidPassword = "28P01";
inline constexpr std::string_view kNoSuchDatabase = "3D000";
inline constexpr std::string_view kTransactionFailed = "25P02";
inline constexpr std::string_view kNoTransaction = "25P01";
inline constexpr std::string_view kBadValue = "22023";
inline constexpr std::string_view kCancelled = "57014";
inline constexpr std::string_view kAdminShutdown = "57P01";
inline constexpr std::string_view kCannotConnect = "57P03";
inline constexpr std::string_view kTooManyConnections = "53300";
inline constexpr std::string_view kNotSupported = "0A000";

inline constexpr std::string_view kCancelledByUser = "canceling statement due to user request";
inline constexpr std::string_view kEndedByAdministrator =
    "terminating connection due to administrator command";

Status SessionsHoldTooMuch();

// The SQLSTATE of an error, from its Reason or else its code.
std::string_view SqlStateOf(const Status& status);

struct ErrorFields {
  std::string_view severity = "ERROR";  // or FATAL: the connection ends
  std::string_view state;
  std::string_view message;
  std::string_view hint = {};
  size_t position = 0;  // in characters of the query, from 1; 0: not known
  const Violation* violation = nullptr;
  std::string_view routine = {};  // the function of PostgreSQL that reports such an error
};
// 'E', or 'N' for severities below.
void AppendError(std::string* out, const ErrorFields& fields);

// Appends the error of the statement `sql`. `before`: the characters that precede it in the query.
void AppendError(std::string* out, const Status& status, Role reader, std::string_view sql,
                 size_t before = 0);

}  // namespace kalamdb::postgres
