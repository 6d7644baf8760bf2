#include "cluster/duties.h"

#include <gtest/gtest.h>

namespace kalamdb::cluster {
namespace {

// Its server leads in term 2, behind a barrier at entry 10.
Duties Leading() {
  Duties duties;
  duties.OnBarrier(10, 2);
  EXPECT_TRUE(duties.TakeLead(2));
  duties.Change(Duty::kLead);
  EXPECT_FALSE(duties.MayPropose(2)) << "the running server is still a follower's";
  duties.BeginServer();
  EXPECT_TRUE(duties.MayAdmit(2, 10));
  return duties;
}

TEST(Duties, EveryChangeRetiresTheServerAndNothingFollowsTheEnd) {
  Duties duties;
  EXPECT_FALSE(duties.Serves(Duty::kFollow));
  duties.BeginServer();
  EXPECT_TRUE(duties.Serves(Duty::kFollow));
  EXPECT_TRUE(duties.Change(Duty::kFollow));
  EXPECT_FALSE(duties.Serves(Duty::kFollow));
  EXPECT_TRUE(duties.Change(Duty::kEnd));
  EXPECT_FALSE(duties.Change(Duty::kFollow));
  EXPECT_EQ(duties.duty(), Duty::kEnd);
}

TEST(Duties, ALeaderThatIsElectedAgainNeedsANewBarrierAndANewServer) {
  Duties duties = Leading();
  EXPECT_FALSE(duties.TakeLead(2));
  EXPECT_FALSE(duties.MayPropose(4)) << "another node may have led in term 3";
  ASSERT_TRUE(duties.NeedsBarrier(4));
  duties.OnBarrier(20, 4);
  EXPECT_FALSE(duties.IsPastBarrier(4, 19));
  EXPECT_FALSE(duties.MayAdmit(4, 20));
  EXPECT_TRUE(duties.TakeLead(4));
}

TEST(Duties, RunningRequestsStillCommitDuringAHandOver) {
  Duties duties = Leading();
  duties.set_hands_over(true);
  EXPECT_TRUE(duties.MayPropose(2));
  EXPECT_FALSE(duties.MayAdmit(2, 10));
}

TEST(Duties, AfterAFailedTransferOnlyANewCommitLetsRequestsIn) {
  Duties duties = Leading();
  duties.OnTransfer();
  EXPECT_FALSE(duties.MayAdmit(2, 15));
  ASSERT_TRUE(duties.NeedsBarrier(2));
  duties.OnBarrier(16, 2);
  EXPECT_FALSE(duties.MayAdmit(2, 15));
  EXPECT_TRUE(duties.MayAdmit(2, 16));
  EXPECT_FALSE(duties.TakeLead(2)) << "the server stays";
}

}  // namespace
}  // namespace kalamdb::cluster
