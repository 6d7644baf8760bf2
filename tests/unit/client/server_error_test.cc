// Errors of the server get their reason from their code and their first words.
#include "client/server_error.h"

#include <gtest/gtest.h>

namespace kalamdb::client {
namespace {

TEST(ServerError, KnowsANodeWithoutALeaderByTheCode) {
  const Status error = ServerError(ErrorCode::kUnavailable, 503,
                                   R"({"error":{"code":"FORWARD_FAILED","message":"any words"}})");
  EXPECT_EQ(error.reason(), Reason::kNoLeader);
  EXPECT_EQ(error.message(), "Server error (503): any words");
}

TEST(ServerError, FindsTheClassBehindTheNumberOfTheStatement) {
  EXPECT_EQ(ReasonOf("SQL_EXECUTION_ERROR", "Statement 2 failed: Table not found: a.b"),
            Reason::kUndefinedTable);
  EXPECT_EQ(ReasonOf(R"({"error":"BODY_TOO_LARGE","message":"Request body exceeds 1 bytes"})"),
            Reason::kTooMuchAtOnce);
}

TEST(ServerError, TakesNoClassFromAQuotedValue) {
  EXPECT_EQ(
      ReasonOf("SQL_EXECUTION_ERROR",
               "Statement 1 failed: Already exists: 'failed: Not implemented: Table not found'"),
      Reason::kNone);
}

}  // namespace
}  // namespace kalamdb::client
