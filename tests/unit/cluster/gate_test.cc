#include "cluster/gate.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

namespace kalamdb::cluster {
namespace {

// Node 1 of three voters, in term 5.
class GateTest : public testing::Test {
 protected:
  static constexpr uint64_t kTerm = 5, kCommitted = 40;

  GateTest() { Pass(10'000); }
  void Pass(int64_t millis) { clock_.Advance(millis * 1000); }
  int64_t Now() { return clock_.MonotonicMicros() / 1000; }

  void Publish(uint64_t leader, uint64_t applied = kCommitted, bool served = true) {
    NodeStatus status{.term = kTerm, .leader = leader, .committed = kCommitted};
    status.leads = leader == 1;
    for (uint64_t id : {1, 2, 3}) status.members.push_back({{id, fmt::format("node{}", id)}});
    gate_.Publish(std::move(status), applied, served);
  }
  // It confirms what this node has sent just now.
  Envelope From(uint64_t id, uint64_t leader, uint64_t term = kTerm) {
    return {id, term, leader, kCommitted, /*stamp=*/77, Now(), fmt::format("node{}", id), {}};
  }
  Status Receive(const Envelope& envelope) { return gate_.Receive(EncodeEnvelope(envelope), {}); }
  void Lead() {
    Publish(1);
    ASSERT_TRUE(Receive(From(2, 1)).ok());
  }

  const NodeOptions options_{.id = 1, .address = "node1"};
  ManualClock clock_{1};
  Wakeup wakeup_;
  ReadBarrier barrier_;
  Gate gate_{&options_, 0, &clock_, &wakeup_, &barrier_};
};

TEST_F(GateTest, TheLeaseNeedsAMajorityOfThisTermAndEndsBeforeAnElection) {
  Publish(1);
  EXPECT_FALSE(gate_.HoldsLeaderLease());
  ASSERT_TRUE(Receive(From(2, 1, kTerm - 1)).ok());
  ASSERT_TRUE(Receive(From(4, 1)).ok());
  EXPECT_FALSE(gate_.HoldsLeaderLease()) << "an old term, and a node without a vote";
  const Envelope answer = From(2, 1);
  Pass(449);
  ASSERT_TRUE(Receive(answer).ok());
  EXPECT_TRUE(gate_.HoldsLeaderLease());
  Pass(1);
  EXPECT_FALSE(gate_.HoldsLeaderLease()) << "it counts from the request, not from the answer";
}

TEST_F(GateTest, AdmitsTicketsOfItsTermUntilItIsClosed) {
  Lead();
  EXPECT_FALSE(gate_.Admit(Ticket{2, kTerm - 1, 1}));
  EXPECT_TRUE(gate_.Admit(Ticket{2, kTerm, 1}));
  EXPECT_EQ(gate_.LeaderAddress(), "node1");
  gate_.Close();
  EXPECT_FALSE(gate_.Admit(std::nullopt));
  EXPECT_EQ(gate_.LeaderAddress(), "");
}

TEST_F(GateTest, IsBusyOnlyWhileItAdmitsManyRequests) {
  const auto admit_every = [this](int64_t millis) {
    for (int i = 0; i < 20; ++i) {
      Pass(millis);
      Lead();
      ASSERT_TRUE(gate_.Admit(std::nullopt));
    }
  };
  admit_every(500);
  EXPECT_FALSE(gate_.IsBusy()) << "somebody watches the cluster";
  admit_every(50);
  EXPECT_TRUE(gate_.IsBusy());
  Pass(2000);
  for (int i = 0; i < 20; ++i) ASSERT_FALSE(gate_.Admit(std::nullopt));
  EXPECT_FALSE(gate_.IsBusy()) << "clients that wait for a majority need a returning node soon";
}

TEST_F(GateTest, ALeaderConfirmsOnlyWhatItHasHandledAndOnlyWithTheLease) {
  Lead();
  EXPECT_EQ(DecodeEnvelope(gate_.Wrap(2, {}))->confirms, 0);
  gate_.OnHandled(gate_.TakeArrivals().at(0).envelope, kCommitted + 1, kCommitted + 1,
                  /*timer_start=*/0, Now());
  const Envelope sent = *DecodeEnvelope(gate_.Wrap(2, {}));
  EXPECT_EQ(sent.confirms, 77);
  EXPECT_EQ(sent.reached, kCommitted + 1);
  Pass(450);
  EXPECT_EQ(DecodeEnvelope(gate_.Wrap(2, {}))->confirms, 0);
}

TEST_F(GateTest, AFollowerConfirmsOnlyWhatHasRestartedItsElectionTimer) {
  Publish(2);
  gate_.OnHandled(From(2, 2), kCommitted, 0, /*timer_start=*/Now() - 400, Now());
  EXPECT_EQ(DecodeEnvelope(gate_.Wrap(2, {}))->confirms, 0);
  gate_.OnHandled(From(2, 2), kCommitted, 0, /*timer_start=*/Now(), Now());
  EXPECT_EQ(DecodeEnvelope(gate_.Wrap(2, {}))->confirms, 77);
}

TEST_F(GateTest, AFollowerIsCurrentWhileItsServerKeepsUpWithALeaderThatItHears) {
  ASSERT_TRUE(Receive(From(2, 2)).ok());
  Publish(2, kCommitted - 1);
  EXPECT_FALSE(gate_.IsCurrent());
  Publish(2);
  EXPECT_TRUE(gate_.IsCurrent());
  Publish(2, kCommitted, /*served=*/false);
  EXPECT_FALSE(gate_.IsCurrent());
  gate_.OnNewServer();
  Publish(2, kCommitted - 1);
  EXPECT_FALSE(gate_.IsCurrent());
  Publish(2);
  Pass(3'000);
  EXPECT_FALSE(gate_.IsCurrent());
  EXPECT_TRUE(gate_.HearsLeader());
  Pass(2'001);
  EXPECT_FALSE(gate_.HearsLeader());
}

TEST_F(GateTest, OnlyALeaderWithTheLeaseLetsNodesJoin) {
  Publish(1);
  EXPECT_EQ(gate_.Join({4, "node4"}).code(), ErrorCode::kUnavailable);
  Lead();
  EXPECT_EQ(gate_.Join({5, "node3"}).code(), ErrorCode::kInvalidInput);
  EXPECT_TRUE(gate_.Join({4, "node4"}).ok());
  EXPECT_EQ(gate_.WithContacts(std::mem_fn(&Contacts::TakeJoining)),
            (Contacts::Joining{{4, "node4"}}));
}

TEST_F(GateTest, RefusesMessagesWhileTheNodeTakesNone) {
  for (int i = 0; i < 256; ++i) ASSERT_TRUE(Receive(From(2, 2)).ok());
  EXPECT_EQ(Receive(From(2, 2)).code(), ErrorCode::kUnavailable);
  EXPECT_EQ(gate_.TakeArrivals().size(), 256U);
  EXPECT_TRUE(Receive(From(2, 2)).ok());
}

}  // namespace
}  // namespace kalamdb::cluster
