#include "cluster/catch_up.h"

#include <gtest/gtest.h>

namespace kalamdb::cluster {
namespace {

// Of node `id`, in a cluster whose first three nodes vote.
int64_t PauseMillis(uint64_t nodes, uint64_t id, const Confirmation& got) {
  std::vector<Member> members;
  for (uint64_t i = 1; i <= nodes; ++i) members.push_back({i, "", i <= 3});
  return PauseAfterAnswer(members, id, got).count();
}

TEST(PauseAfterAnswer, IsOnlyForAVoterThatIsALittleLate) {
  EXPECT_EQ(PauseMillis(30, 2, {.before = 999, .after = 1000, .committed = 1000}), 2);
  EXPECT_EQ(PauseMillis(30, 2, {1000, 1001, 1000}), 0) << "the commit needs it";
  EXPECT_EQ(PauseMillis(30, 2, {1000, 1000, 1000}), 0) << "it answers a heartbeat";
  EXPECT_EQ(PauseMillis(30, 2, {100, 164, 1000}), 0) << "it catches up";
}

TEST(PauseAfterAnswer, GrowsWithTheNumberOfStandbys) {
  EXPECT_EQ(PauseMillis(4, 4, {999, 1000, 1000}), 2);
  EXPECT_EQ(PauseMillis(30, 4, {999, 1000, 1000}), 27);
  EXPECT_EQ(PauseMillis(300, 4, {999, 1000, 1000}), 50);
  EXPECT_EQ(PauseMillis(30, 4, {1000, 1001, 1000}), 27) << "no commit needs a standby";
  EXPECT_EQ(PauseMillis(30, 4, {1000, 1000, 1000}), 0) << "the next change of a quiet cluster";
  EXPECT_EQ(PauseMillis(30, 4, {100, 164, 1000}), 0) << "it catches up";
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
