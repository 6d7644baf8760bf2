// What clients are told of an error, and who is told what.
#include "server/error_reply.h"

#include <gtest/gtest.h>

namespace kalamdb::server {
namespace {

struct Case {
  ErrorCode code;
  const char* message;
  bool running;
  int http_status;
  const char* wire_code;
  const char* to_user;
  const char* to_admin;
  Reason reason = Reason::kNone;
};

TEST(ErrorReply, HidesFromUsersWhatTellsOfOthers) {
  constexpr bool kRunning = true, kPreflight = false;
  const Case cases[] = {
      {ErrorCode::kInvalidSql, "near x", kPreflight, 400, "INVALID_SQL", "near x", "near x"},
      {ErrorCode::kInvalidSql, "SQL query too long: 2 bytes", kPreflight, 400, "INVALID_SQL",
       "SQL query too long: 2 bytes", "SQL query too long: 2 bytes"},
      {ErrorCode::kBatchParse, "open quote", kPreflight, 400, "BATCH_PARSE_ERROR", "open quote",
       "open quote"},
      {ErrorCode::kTableNotFound, "a.b", kRunning, 400, "SQL_EXECUTION_ERROR",
       "Table not found, or not yours to read", "Statement 2 failed: Table not found: a.b"},
      {ErrorCode::kNotFound, "Table 'b' not found in namespace 'a'", kRunning, 400,
       "SQL_EXECUTION_ERROR", "Table not found, or not yours to read",
       "Statement 2 failed: Not found: Table 'b' not found in namespace 'a'",
       Reason::kUndefinedTable},
      {ErrorCode::kExecution, "it broke", kRunning, 400, "SQL_EXECUTION_ERROR",
       "SQL statement failed", "Statement 2 failed: Execution error: it broke"},
      {ErrorCode::kExecution, "Column x is bad", kRunning, 400, "SQL_EXECUTION_ERROR",
       "Statement 2 failed: Execution error: Column x is bad",
       "Statement 2 failed: Execution error: Column x is bad", Reason::kIndexValueTooLong},
      {ErrorCode::kUnauthorized, "changed", kPreflight, 401, "INVALID_CREDENTIALS",
       "Invalid credentials", "Invalid credentials", Reason::kAccountChanged},
      {ErrorCode::kUnauthorized, "changed", kRunning, 403, "PERMISSION_DENIED",
       "Statement 2 failed: Unauthorized: changed", "Statement 2 failed: Unauthorized: changed",
       Reason::kAccountChanged},
      // The words of a message decide nothing: they may come from a row.
      {ErrorCode::kExecution, "Column 42", kRunning, 400, "SQL_EXECUTION_ERROR",
       "SQL statement failed", "Statement 2 failed: Execution error: Column 42"},
      {ErrorCode::kStorage, "/data/x: no space", kRunning, 503, "INTERNAL_ERROR",
       "SQL request failed", "Statement 2 failed: Storage error: /data/x: no space"},
      {ErrorCode::kInternal, "at 0x1", kRunning, 500, "INTERNAL_ERROR", "SQL request failed",
       "Statement 2 failed: Internal error: at 0x1"},
      {ErrorCode::kCorruption, "key 17", kRunning, 500, "INTERNAL_ERROR", "SQL request failed",
       "Statement 2 failed: Internal error: key 17"},
      {ErrorCode::kPermissionDenied, "no", kRunning, 403, "PERMISSION_DENIED",
       "Statement 2 failed: Permission denied: no", "Statement 2 failed: Permission denied: no"},
      {ErrorCode::kUnauthorized, "no", kPreflight, 403, "PERMISSION_DENIED", "Unauthorized: no",
       "Unauthorized: no"},
      {ErrorCode::kUnavailable, "full", kPreflight, 503, "INTERNAL_ERROR", "full", "full"},
  };
  for (const Case& c : cases) {
    for (const Role role : {Role::kUser, Role::kService, Role::kDba, Role::kSystem}) {
      const ErrorReply reply = MakeErrorReply(
          {Status(c.code, c.message, c.reason), c.running, 2, "SELECT 1", "SELECT 1"}, role);
      EXPECT_EQ(reply.http_status, c.http_status) << c.message;
      EXPECT_EQ(reply.code, c.wire_code) << c.message;
      EXPECT_EQ(reply.message, IsAdmin(role) ? c.to_admin : c.to_user);
      EXPECT_EQ(reply.details.empty(), !IsAdmin(role) || !c.running) << c.message;
    }
  }
}

TEST(ErrorReply, PlacesAnErrorInTheWholeRequestByCharacters) {
  constexpr std::string_view kRequest = "SELECT 1;\nSELECT '\xc3\xa9', nope";
  const auto details = [&](ErrorCode code, bool running, Role role, int64_t position) {
    return MakeErrorReply({Status(code, "x").At(position), running, 2, "SELECT ...", kRequest},
                          role)
        .details;
  };
  constexpr bool kRunning = true, kPreflight = false;
  const auto nope = static_cast<int64_t>(kRequest.find("nope"));
  EXPECT_EQ(details(ErrorCode::kColumnNotFound, kRunning, Role::kDba, nope),
            "line 2, column 13: SELECT ...");
  EXPECT_EQ(details(ErrorCode::kColumnNotFound, kRunning, Role::kUser, nope), "line 2, column 13");
  EXPECT_EQ(details(ErrorCode::kInvalidSql, kPreflight, Role::kUser, nope), "line 2, column 13");
  EXPECT_EQ(details(ErrorCode::kInvalidSql, kPreflight, Role::kDba, nope), "line 2, column 13");
  // Which table is unknown stays hidden.
  EXPECT_EQ(details(ErrorCode::kTableNotFound, kRunning, Role::kUser, nope), "");
  EXPECT_EQ(details(ErrorCode::kColumnNotFound, kRunning, Role::kUser, -1), "");
  EXPECT_EQ(details(ErrorCode::kColumnNotFound, kRunning, Role::kUser, 1000), "");
}

TEST(ErrorReply, TheBodyEscapesAndRounds) {
  ErrorReply reply;
  reply.code = "INVALID_SQL";
  reply.message = "a \"b\"\n";
  EXPECT_EQ(
      ErrorResponse(reply, 1.23456).body,
      R"({"status":"error","results":[],"took":1.235,"error":{"code":"INVALID_SQL","message":"a \"b\"\n"}})");
}

}  // namespace
}  // namespace kalamdb::server
