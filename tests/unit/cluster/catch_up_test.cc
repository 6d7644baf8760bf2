#include "cluster/catch_up.h"

#include <gtest/gtest.h>

namespace kalamdb::cluster {
namespace {

TEST(IsTrailing, HoldsOnlyForAFollowerThatIsALittleLate) {
  EXPECT_TRUE(IsTrailing(/*before=*/999, /*after=*/1000, /*committed=*/1000));
  EXPECT_FALSE(IsTrailing(1000, 1001, 1000)) << "the commit needs it";
  EXPECT_FALSE(IsTrailing(1000, 1000, 1000)) << "it answers a heartbeat";
  EXPECT_FALSE(IsTrailing(100, 164, 1000)) << "it catches up";
}

TEST(CatchUp, EndsWhileWritesGoOnWithoutAPause) {
  CatchUp catch_up;
  EXPECT_FALSE(catch_up.Update(99, 100, 0));
  EXPECT_TRUE(catch_up.Update(100, 101, 1));
}

TEST(CatchUp, AnEntryThatWasTheNewestLongAgoIsNotEnough) {
  CatchUp catch_up;
  EXPECT_FALSE(catch_up.Update(0, 100, 0));
  EXPECT_FALSE(catch_up.Update(50, 200, CatchUp::kMomentMillis + 1));
  EXPECT_FALSE(catch_up.Update(150, 201, CatchUp::kMomentMillis + 2));
  EXPECT_TRUE(catch_up.Update(200, 202, CatchUp::kMomentMillis + 3));
}

TEST(CatchUp, EndsWhenMessagesOfTheLeaderAreFarApart) {
  CatchUp catch_up;
  EXPECT_FALSE(catch_up.Update(90, 100, 0));
  EXPECT_TRUE(catch_up.Update(100, 110, 2 * CatchUp::kMomentMillis));
}

TEST(CatchUp, BeginsAgainWhenTheNodeStopsApplying) {
  constexpr int64_t kLong = kMostStalledMillis;
  CatchUp catch_up;
  EXPECT_TRUE(catch_up.Update(100, 100, 0));
  EXPECT_TRUE(catch_up.Update(100, 100, 5 * kLong)) << "there is nothing to apply";
  EXPECT_TRUE(catch_up.Update(100, 101, 6 * kLong));
  EXPECT_FALSE(catch_up.Update(100, 101, 6 * kLong + 1));
  EXPECT_TRUE(catch_up.Update(101, 102, 7 * kLong));
}

TEST(CatchUp, NeedsWordFromTheLeader) { EXPECT_FALSE(CatchUp().Update(100, 0, 0)); }

TEST(CatchUp, BeginsAgainWhenTheNodeFallsFarBehind) {
  CatchUp catch_up;
  EXPECT_TRUE(catch_up.Update(100, 100, 0));
  EXPECT_TRUE(catch_up.Update(100, 100 + CatchUp::kMostBehind, 1000));
  EXPECT_FALSE(catch_up.Update(100, 101 + CatchUp::kMostBehind, 2000));
}

}  // namespace
}  // namespace kalamdb::cluster
