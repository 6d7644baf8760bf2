#include "cluster/membership.h"

#include <gtest/gtest.h>

#include "simulator.h"

namespace kalamdb::cluster {
namespace {

// The leader of three nodes that all have its log and have just answered. Two votes are wanted.
class MembershipTest : public testing::Test {
 protected:
  static constexpr int64_t kStart = 100'000;
  using State = Replica::State;

  void SetUp() override {
    world_.Run(3000);
    ASSERT_TRUE(world_.Propose("entry"));
    world_.Run(500);
    replica_ = world_.leading();
    options_.id = replica_->leader();
    options_.address = fmt::format("node{}", options_.id);
    a_ = options_.id % 3 + 1;
    b_ = a_ % 3 + 1;
    contacts_.SetMembers(replica_->members());
    membership_.OnLead(kStart);
    Hear(a_, kStart);
    Hear(b_, kStart);
  }
  void Hear(uint64_t id, int64_t now) {
    contacts_[id].traits.log_version = 2;
    contacts_[id].heard = contacts_[id].answered = contacts_[id].confirms = now;
  }
  std::vector<Replica> Judge(int64_t now) {
    return membership_.Judge(*replica_, replica_->committed(), &contacts_, now);
  }
  State StateOf(uint64_t id, int64_t now) { return Judge(now).at(id - 1).state; }

  Simulator world_{1, 3};
  const Consensus* replica_ = nullptr;
  NodeOptions options_{.voters = 2};
  uint64_t a_ = 0, b_ = 0;  // the followers
  Contacts contacts_{Peer{}};
  Membership membership_{&options_};
};

TEST_F(MembershipTest, ASilentNodeIsLateAndThenLeavingButANewLeaderWaitsAnew) {
  const int64_t gone = kStart + Contacts::kGoneMillis;
  EXPECT_EQ(StateOf(a_, kStart), State::kReady);
  EXPECT_EQ(StateOf(a_, gone - 1), State::kLate);
  EXPECT_EQ(StateOf(a_, gone), State::kLeaving);
  membership_.OnLead(gone);
  EXPECT_EQ(StateOf(a_, gone), State::kLate);
}

TEST_F(MembershipTest, ADrainNeedsEnoughOthersAndGivesWayToALoss) {
  EXPECT_EQ(membership_.Drain(9, Judge(kStart)).code(), ErrorCode::kNotFound);
  ASSERT_TRUE(membership_.Drain(a_, Judge(kStart)).ok());
  EXPECT_EQ(StateOf(a_, kStart), State::kLeaving);
  EXPECT_FALSE(membership_.Drain(b_, Judge(kStart)).ok());
  const int64_t later = kStart + Contacts::kGoneMillis;
  Hear(a_, later);
  EXPECT_EQ(StateOf(b_, later), State::kLeaving);
  EXPECT_EQ(StateOf(a_, later), State::kReady);
}

TEST_F(MembershipTest, TheSuccessorAnswersAndHasAppliedMost) {
  contacts_[a_].progress.Update(8, 9, kStart);
  contacts_[b_].progress.Update(7, 9, kStart);
  EXPECT_EQ(membership_.Successor(*replica_, contacts_, 0, kStart), a_);
  EXPECT_EQ(membership_.Successor(*replica_, contacts_, /*least=*/9, kStart), 0U);
  Hear(b_, kStart + 1000);
  EXPECT_EQ(membership_.Successor(*replica_, contacts_, 0, kStart + 1000), b_);
}

TEST_F(MembershipTest, ANewNodeHasNoVoteAndNoAddressIsTakenTwice) {
  std::vector<Member> members = replica_->members();
  EXPECT_FALSE(membership_.Enroll({{4, "node2"}}, &members));
  EXPECT_TRUE(membership_.Enroll({{a_, "moved"}, {4, "new"}, {5, "new"}}, &members));
  ASSERT_EQ(members.size(), 4U);
  EXPECT_EQ(members[a_ - 1].address, "moved");
  EXPECT_TRUE(members[a_ - 1].votes);
  EXPECT_EQ(members[3].id, 4U);
  EXPECT_FALSE(members[3].votes);
}

TEST_F(MembershipTest, ANodeThatHasMovedAsksToJoinOnceASecond) {
  EXPECT_FALSE(membership_.AsksToJoin(*replica_, kStart));
  options_.address = "moved";
  EXPECT_FALSE(membership_.AsksToJoin(*replica_, kStart + 999));
  EXPECT_TRUE(membership_.AsksToJoin(*replica_, kStart + 1000));
}

}  // namespace
}  // namespace kalamdb::cluster
