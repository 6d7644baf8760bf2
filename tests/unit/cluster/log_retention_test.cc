#include "cluster/log_retention.h"

#include <gtest/gtest.h>

namespace kalamdb::cluster {
namespace {

std::optional<uint64_t> Due(const LogRetention& retention, const LogExtent& log,
                            uint64_t slowest = UINT64_MAX, int64_t now = 0) {
  return retention.DueCut(log, now, [slowest] { return slowest; });
}

TEST(LogRetention, CutsALongLogInLargeSteps) {
  LogRetention retention;
  retention.OnDurable(60'000);
  EXPECT_EQ(Due(retention, {.last = 54'999}), std::nullopt);
  EXPECT_EQ(Due(retention, {.last = 55'000}), 5'000U);
  EXPECT_EQ(Due(retention, {.last = 60'000}, /*slowest=*/4'999), std::nullopt);
  EXPECT_EQ(Due(retention, {.last = 60'000}, /*slowest=*/7'000), 7'000U);
}

TEST(LogRetention, ASlowNodeHoldsTheLogBackOnlyUpToItsLargestSize) {
  LogRetention retention;
  retention.OnDurable(900);
  EXPECT_EQ(Due(retention, {.last = 900, .over_kept = 800}), 800U);
  EXPECT_EQ(Due(retention, {.last = 900, .over_kept = 800}, /*slowest=*/50), std::nullopt);
  EXPECT_EQ(Due(retention, {.last = 900, .over_kept = 800, .over_most = 100}, 50), 100U);
}

TEST(LogRetention, ChangesOfMembersPutOffACutButNotForEver) {
  LogRetention retention;
  retention.OnDurable(100'000);
  EXPECT_EQ(Due(retention, {.last = 99'999, .members = 90'000}), std::nullopt);
  EXPECT_EQ(Due(retention, {.last = 100'000, .members = 90'000}), 90'000U);
  EXPECT_EQ(Due(retention, {.last = 900, .over_kept = 800, .over_most = 100, .members = 850}),
            850U);
}

TEST(LogRetention, ACopyHoldsTheLogForAMinute) {
  LogRetention retention;
  retention.OnDurable(900);
  retention.Hold(0);
  const LogExtent large{.last = 900, .over_kept = 800};
  EXPECT_EQ(Due(retention, large, UINT64_MAX, 59'999), std::nullopt);
  EXPECT_EQ(Due(retention, large, UINT64_MAX, 60'000), 800U);
  EXPECT_EQ(Due(retention, {.last = 900, .over_kept = 800, .over_most = 100}), 100U);
}

TEST(LogRetention, NeverCutsWhatTheStoreHasNotSyncedAndAsksForTheSync) {
  LogRetention retention;
  retention.OnDurable(30);
  const LogExtent log{.last = 900, .over_unsynced = 850, .over_kept = 800, .over_most = 100};
  EXPECT_EQ(retention.SafeCut(log, 800, UINT64_MAX), 30U);
  retention.UpdateWantsSync(log, /*applied=*/849);
  EXPECT_FALSE(retention.wants_sync());
  retention.UpdateWantsSync(log, /*applied=*/850);
  EXPECT_TRUE(retention.wants_sync());
  retention.OnDurable(850);
  EXPECT_FALSE(retention.wants_sync());
}

}  // namespace
}  // namespace kalamdb::cluster
