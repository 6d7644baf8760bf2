// An analytical query that fails before its first row is tried in each way once.
#include "analytics/run_attempts.h"

#include <gtest/gtest.h>

namespace kalamdb::analytics {
namespace {

bool TriesAgain(RunAttempts* attempts, Status outcome, bool beside_others,
                const RunProgress& progress = {}) {
  return attempts->TryNext(progress, {}, [&] { return beside_others; }, &outcome);
}

Status LackOfMemory() { return LimitExceeded("memory", Reason::kQueryMemory); }

TEST(RunAttempts, AQueryThatHasGivenRowsIsNeverRepeated) {
  const AnalyticalStatement statement;
  RunAttempts attempts(statement);
  EXPECT_FALSE(TriesAgain(&attempts, LackOfMemory(), true, {.began = true}));
}

TEST(RunAttempts, OtherAttemptsLeaveBothWaitsForMemory) {
  AnalyticalStatement statement;
  statement.has_levels = true;
  RunAttempts attempts(statement);
  EXPECT_TRUE(TriesAgain(&attempts, {}, true, {.too_short = true}));
  EXPECT_TRUE(TriesAgain(&attempts, ExecutionError("value"), true, {.filtered_files = true}));
  EXPECT_TRUE(attempts.current().scans_filter);
  EXPECT_TRUE(TriesAgain(&attempts, LackOfMemory(), true));
  EXPECT_TRUE(TriesAgain(&attempts, LackOfMemory(), true));
  EXPECT_FALSE(TriesAgain(&attempts, LackOfMemory(), true));
}

TEST(RunAttempts, ALimitThatLacksMemorySortsAllRowsOnce) {
  AnalyticalStatement statement;
  statement.sql = kEndOfOrderedLimit;
  RunAttempts attempts(statement);
  EXPECT_TRUE(TriesAgain(&attempts, LackOfMemory(), false));
  EXPECT_EQ(attempts.current().ordered, OrderedLimit::kSortsAll);
  EXPECT_FALSE(TriesAgain(&attempts, LackOfMemory(), false));
}

}  // namespace
}  // namespace kalamdb::analytics
