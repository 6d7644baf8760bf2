#include "cluster/consensus.h"

#include <gtest/gtest.h>

#include <cstdlib>

#include "cluster/message.h"
#include "simulator.h"

namespace kalamdb::cluster {
namespace {

TEST(Consensus, EntriesReachEveryNode) {
  Simulator world(1, 3);
  world.Run(3000);
  for (int i = 0; i < 100; ++i) {
    ASSERT_TRUE(world.Propose(fmt::format("entry {}", i)));
    world.Run(20);
  }
  world.Run(1000);
  EXPECT_EQ(world.fault(), "");
  EXPECT_TRUE(world.settled());
  EXPECT_GE(world.history().size(), 100U);
}

// The leader makes the second node a voter, and loses the lead before that node hears of it.
TEST(Consensus, ANodeThatMissedItsPromotionHelpsToElect) {
  for (unsigned seed = 0; seed < 20; ++seed) {
    Simulator world(seed, 2);
    Simulator::Trouble trouble;
    trouble.members = 1000;
    trouble.least_voters = 1;
    trouble.partition = 300;
    world.set_trouble(trouble);
    world.Run(30'000);
    world.Heal();
    world.Run(10'000);
    EXPECT_EQ(world.fault(), "") << seed;
    EXPECT_TRUE(world.Propose("behind the trouble")) << seed << ": " << world.Describe();
  }
}

// Node 2 of three, to which the test sends the messages of a leader.
class FollowerTest : public testing::Test, private ConsensusHost {
 protected:
  static constexpr uint64_t kTerm = 2;

  void SetUp() override { Restart(); }
  void Restart() {
    ConsensusOptions options;
    options.id = 2;
    options.address = "b";
    replica_.reset();
    replica_ = Consensus::Start(options, &log_, this, 1000).Take();
  }
  static std::string Append(uint64_t after, uint64_t committed,
                            const std::vector<LogEntry>& entries) {
    raft_message message{};
    message.type = RAFT_APPEND_ENTRIES;
    message.append_entries.term = kTerm;
    message.append_entries.prev_log_index = after;
    message.append_entries.prev_log_term = after == 1 ? 1 : kTerm;
    message.append_entries.leader_commit = committed;
    return EncodeMessage(message, entries);
  }
  static LogEntry Record(std::string data) { return {kTerm, EntryKind::kRecord, std::move(data)}; }
  static LogEntry WithFourthMember() {
    return {kTerm, EntryKind::kMembers,
            *EncodeMembers({{1, "a"}, {2, "b"}, {3, "c"}, {4, "d", false}})};
  }
  void Receive(const std::vector<std::string>& messages) {
    ASSERT_TRUE(replica_->Receive(1, messages, 1000).ok());
  }

  SimulatedLog log_{{1, 1, 1, *EncodeMembers({{1, "a"}, {2, "b"}, {3, "c"}})}};
  std::unique_ptr<Consensus> replica_;
  std::map<uint64_t, std::string> sent_to_;  // the last message to each node

 private:
  void Send(uint64_t to, std::string message) override { sent_to_[to] = std::move(message); }
  size_t RoomFor(uint64_t) override { return SIZE_MAX; }
  void OnCommitted(uint64_t) override {}
  void OnLeftBehind() override {}
};

TEST_F(FollowerTest, StoresEntriesThatArriveTogetherWithOneSync) {
  Receive({Append(1, 1, {Record("a")}), Append(2, 2, {Record("b"), Record("c")}), Append(4, 3, {}),
           Append(4, 4, {Record("d")})});
  EXPECT_EQ(log_.appends, 1);
  EXPECT_EQ(replica_->committed(), 4U);
  std::string stored;
  for (uint64_t index = 2; index <= log_.state().last; ++index) stored += log_.Read(index)->data;
  EXPECT_EQ(stored, "abcd");
}

TEST_F(FollowerTest, StoresNoDamagedListOfMembers) {
  const std::string whole = WithFourthMember().data;
  for (const std::string& members : {std::string("junk"), whole.substr(0, whole.size() / 2)}) {
    const std::string message = Append(1, 1, {{kTerm, EntryKind::kMembers, members}});
    EXPECT_EQ(replica_->Receive(1, {{message}}, 1000).code(), ErrorCode::kInvalidInput);
  }
  EXPECT_EQ(log_.appends, 0);
}

TEST_F(FollowerTest, StoresNoEntriesWhoseTermsAreOutOfOrder) {
  const LogEntry earlier{kTerm - 1, EntryKind::kRecord, "x"},
      later{kTerm + 1, EntryKind::kRecord, "x"};
  for (const std::string& message : {Append(1, 1, {Record("a"), earlier}), Append(1, 1, {later})}) {
    EXPECT_EQ(replica_->Receive(1, {{message}}, 1000).code(), ErrorCode::kInvalidInput);
  }
  EXPECT_EQ(log_.appends, 0);
}

TEST_F(FollowerTest, TakesNoTermAfterWhichThereIsNoOther) {
  raft_message message{};
  message.type = RAFT_APPEND_ENTRIES;
  message.append_entries.term = UINT64_MAX;
  EXPECT_EQ(replica_->Receive(1, {{EncodeMessage(message, {})}}, 1000).code(),
            ErrorCode::kInvalidInput);
  EXPECT_EQ(replica_->term(), 1U);
}

TEST_F(FollowerTest, StoresLongEntriesOneByOne) {
  const LogEntry mebibyte = Record(std::string(1 << 20, 'x'));
  Receive({Append(1, 1, {mebibyte}), Append(2, 1, {mebibyte})});
  EXPECT_EQ(log_.appends, 2);
  EXPECT_EQ(log_.state().last, 3U);
}

TEST_F(FollowerTest, DoesNotJoinMessagesAcrossOneThatWasLost) {
  Receive({Append(1, 1, {Record("a")}), Append(3, 3, {Record("c")})});
  EXPECT_EQ(log_.state().last, 2U);
  EXPECT_EQ(replica_->committed(), 1U);
}

TEST_F(FollowerTest, KnowsTheEntryOfAChangeOfMembersThatArrivesBehindOthers) {
  Receive({Append(1, 1, {Record("a")}), Append(2, 1, {WithFourthMember()}),
           Append(3, 1, {Record("b")})});
  Receive({Append(4, 2, {})});
  EXPECT_EQ(replica_->members_index(), 1U);
  Receive({Append(4, 4, {})});
  EXPECT_EQ(replica_->members_index(), 3U);
  EXPECT_EQ(replica_->members().size(), 4U);
}

TEST_F(FollowerTest, LosingAChangeOfMembersKeepsTheChangeBeforeIt) {
  const LogEntry promotion{kTerm, EntryKind::kMembers,
                           *EncodeMembers({{1, "a"}, {2, "b"}, {3, "c"}, {4, "d"}})};
  Receive({Append(1, 1, {WithFourthMember()})});
  Receive({Append(2, 1, {promotion})});  // a leader that has just started knows of no commit
  raft_message next{};
  next.type = RAFT_APPEND_ENTRIES;
  next.append_entries.term = kTerm + 1;
  next.append_entries.prev_log_index = 2;
  next.append_entries.prev_log_term = kTerm;
  Receive({EncodeMessage(next, {{kTerm + 1, EntryKind::kRecord, "a"}})});
  EXPECT_EQ(*EncodeMembers(replica_->members()), WithFourthMember().data);
}

TEST_F(FollowerTest, TellsItsTermWhenItRefusesAPreVote) {
  ASSERT_TRUE(log_.SetVote(5, 2).ok());
  Restart();
  raft_message request{};
  request.type = RAFT_REQUEST_VOTE;
  request.request_vote = {.version = 2, .term = 3, .candidate_id = 1, .last_log_index = 9};
  request.request_vote.last_log_term = 2;
  request.request_vote.pre_vote = true;
  ASSERT_TRUE(replica_->Receive(1, {{EncodeMessage(request, {})}}, 5000).ok());
  const raft_request_vote_result answer =
      DecodeMessage(2, "b", sent_to_[1])->message.request_vote_result;
  EXPECT_FALSE(answer.vote_granted);
  EXPECT_EQ(answer.term, 5U);
}

TEST_F(FollowerTest, RaisesItsTermOnlyOnceForEachPreVoteThatItWins) {
  const uint64_t before = replica_->term();
  ASSERT_TRUE(replica_->OnTime(replica_->due()).ok());
  raft_message granted{};
  granted.type = RAFT_REQUEST_VOTE_RESULT;
  granted.request_vote_result.term = before + 1;
  granted.request_vote_result.vote_granted = granted.request_vote_result.pre_vote = true;
  ASSERT_TRUE(replica_->Receive(1, {{EncodeMessage(granted, {})}}, replica_->due() - 1).ok());
  ASSERT_EQ(replica_->term(), before + 1);
  for (int lost = 0; lost < 5; ++lost) ASSERT_TRUE(replica_->OnTime(replica_->due()).ok());
  EXPECT_EQ(replica_->term(), before + 1);
  EXPECT_TRUE(DecodeMessage(2, "b", sent_to_[1])->message.request_vote.pre_vote);
}

TEST_F(FollowerTest, WaitsOnAfterABareHeartbeatAndClaimsNoEntry) {
  Receive({Append(1, 1, {Record("a")})});
  const int64_t due = replica_->due();
  ASSERT_TRUE(replica_->Receive(1, {{replica_->BareHeartbeat()}}, 1400).ok());
  EXPECT_EQ(replica_->due(), due + 400);
  EXPECT_EQ(replica_->committed(), 1U);
  const raft_message answer = DecodeMessage(2, "b", sent_to_[1])->message;
  EXPECT_EQ(answer.append_entries_result.rejected, 0U);
  EXPECT_EQ(answer.append_entries_result.last_log_index, 0U);
}

TEST_F(FollowerTest, DoesNotAnswerABareHeartbeatOfAFormerTerm) {
  const std::string late = replica_->BareHeartbeat();
  Receive({Append(1, 1, {Record("a")})});
  sent_to_[1].clear();
  Receive({late});
  EXPECT_EQ(sent_to_[1], "");
}

// The node answers nobody while it reads.
TEST_F(FollowerTest, ReadsOnlyChangesOfMembersWhenItsLogIsCommittedAfterAStart) {
  Receive({Append(1, 1, std::vector(100, Record("a"))), Append(101, 1, {WithFourthMember()})});
  Restart();
  log_.reads = 0;
  Receive({Append(102, 102, {})});
  EXPECT_EQ(replica_->members_index(), 102U);
  EXPECT_EQ(log_.reads, 1);
}

// The same node as the leader. Node 1 answers it, and node 3 is away.
class LeaderTest : public FollowerTest {
 protected:
  static constexpr int64_t kElected = 3000;

  void SetUp() override {
    FollowerTest::SetUp();
    ASSERT_TRUE(replica_->OnTime(kElected).ok());
    for (const bool pre_vote : {true, false}) {
      raft_message vote{};
      vote.type = RAFT_REQUEST_VOTE_RESULT;
      vote.request_vote_result = {.version = 2, .term = kTerm, .vote_granted = true};
      vote.request_vote_result.pre_vote = pre_vote;
      ASSERT_TRUE(replica_->Receive(1, {{EncodeMessage(vote, {})}}, kElected).ok());
    }
    ASSERT_EQ(replica_->role(), Consensus::Role::kLeader);
    Confirm(replica_->last(), kElected);
  }
  void Confirm(uint64_t index, int64_t now) {
    raft_message answer{};
    answer.type = RAFT_APPEND_ENTRIES_RESULT;
    answer.append_entries_result = {.term = kTerm, .last_log_index = index};
    ASSERT_TRUE(replica_->Receive(1, {{EncodeMessage(answer, {})}}, now).ok());
  }
  // Node 1 has no time to answer between two timers.
  void HurryHeartbeats() {
    ASSERT_TRUE(replica_->SendHeartbeats(kElected + 5).ok());
    ASSERT_TRUE(replica_->SendHeartbeats(kElected + 6).ok());
  }
  bool HasSent(std::string_view data) { return sent_to_[1].contains(data); }
};

TEST_F(LeaderTest, SendsAnEntryAtOnceToAFollowerThatAnsweredLate) {
  HurryHeartbeats();
  Confirm(replica_->last(), kElected + 7);
  ASSERT_TRUE(replica_->Propose(EntryKind::kRecord, "urgent", kElected + 8).ok());
  EXPECT_TRUE(HasSent("urgent"));
}

TEST_F(LeaderTest, SendsAWaitingEntryAsSoonAsTheLateAnswerArrives) {
  const uint64_t match = replica_->last();
  HurryHeartbeats();
  ASSERT_TRUE(replica_->Propose(EntryKind::kRecord, "urgent", kElected + 7).ok());
  Confirm(match, kElected + 8);
  EXPECT_TRUE(HasSent("urgent"));
  EXPECT_EQ(replica_->match(1), match);
  EXPECT_EQ(replica_->committed(), match);
}

TEST_F(LeaderTest, RefusesASecondLeaderOfItsTerm) {
  const Status taken = replica_->Receive(1, {{Append(1, 1, {Record("a")})}}, kElected + 1);
  EXPECT_EQ(taken.code(), ErrorCode::kInvalidInput);
  EXPECT_EQ(replica_->role(), Consensus::Role::kLeader);
}

TEST_F(LeaderTest, DoesNotTellAVoterOfItsDemotionBeforeThatIsCommitted) {
  ASSERT_TRUE(replica_->ChangeMembers({{1, "demoted", false}, {2, "b"}, {3, "c"}}, kElected).ok());
  EXPECT_FALSE(HasSent("demoted"));
}

TEST_F(LeaderTest, TellsASuccessorToCampaignOnlyWhenItHasAllEntries) {
  const auto has_told = [&] {
    return DecodeMessage(2, "b", sent_to_[1])->message.type == RAFT_TIMEOUT_NOW;
  };
  for (int i = 0; i < 2; ++i)
    ASSERT_TRUE(replica_->Propose(EntryKind::kRecord, "a", kElected).ok());
  ASSERT_TRUE(replica_->Transfer(1, kElected).ok());
  Confirm(replica_->last() - 1, kElected + 1);
  EXPECT_FALSE(has_told());
  Confirm(replica_->last(), kElected + 2);
  EXPECT_TRUE(has_told());
}

// The seeds from `first` up to `second`. SIMULATED_SEEDS: how many; SIMULATED_SEED: only this one.
std::pair<unsigned, unsigned> Seeds() {
  const char* const only = std::getenv("SIMULATED_SEED");
  const char* const many = std::getenv("SIMULATED_SEEDS");
  const unsigned begin = only != nullptr ? static_cast<unsigned>(std::atoi(only)) : 0;
  const unsigned end = only != nullptr   ? begin + 1
                       : many != nullptr ? static_cast<unsigned>(std::atoi(many))
                                         : 200;
  return {begin, end};
}

// The trouble ends at any moment, also in the middle of an election or of a change of members. No log
// is cut: a copy may still bring a node its uncommitted demotion (decision 074).
TEST(Consensus, AMajorityElectsALeaderWhileOneNodeStaysAway) {
  const auto [begin, end] = Seeds();
  for (unsigned seed = begin; seed < end; ++seed) {
    SCOPED_TRACE(fmt::format("SIMULATED_SEED={}", seed));
    const unsigned nodes = 3 + seed % 3;
    Simulator world(seed, nodes);
    Simulator::Trouble trouble;
    trouble.lost = 200;
    trouble.crash = 150;
    trouble.partition = 600;
    trouble.members = trouble.next_change = 800;
    trouble.least_voters = 3;
    for (unsigned round = 0; round < 5; ++round) {
      world.set_trouble(trouble);
      for (unsigned i = 0; i < 20 + seed % 17; ++i) {
        world.Propose("in trouble");
        world.Run(201);
      }
      world.HealAllButOne(1 + (seed + round) % nodes);
      world.Run(10'000);
      ASSERT_EQ(world.fault(), "");
      ASSERT_TRUE(world.Propose("without one")) << world.Describe();
      world.Heal();
    }
  }
}

TEST(Consensus, NothingThatWasCommittedChanges) {
  const auto [begin, end] = Seeds();
  int copies = 0;
  size_t entries = 0;
  for (unsigned seed = begin; seed < end; ++seed) {
    SCOPED_TRACE(fmt::format("SIMULATED_SEED={}", seed));
    Simulator world(seed, seed % 4 == 3 ? 5 : 3);
    Simulator::Trouble trouble;
    trouble.lost = seed % 3 == 0 ? 100 : 10;
    trouble.doubled = 50;
    trouble.late = seed % 5 == 0 ? 50 : 5;
    trouble.bundled = seed % 2 == 0 ? 0 : 500;
    trouble.crowded = seed % 3 == 1 ? 600 : 0;
    trouble.crash = 60;
    trouble.partition = 150;
    trouble.compaction = seed % 2 == 0 ? 300 : 0;
    trouble.transfer = 30;
    trouble.members = seed % 7 == 0 ? 100 : 0;
    world.set_trouble(trouble);
    for (int i = 0; i < 600 && world.fault().empty(); ++i) {
      world.Propose(fmt::format("entry {}", i));
      if (i % 4 == 0) world.Propose(fmt::format("right after entry {}", i));
      world.Run(50);
      if (i != static_cast<int>(seed % 600)) continue;
      // Some leaders lose these entries, which then differ from the log of the cluster.
      for (int burst = 0; burst < 100; ++burst) world.Propose(fmt::format("burst {}", burst));
      world.SaveDisks();
    }
    world.Heal();
    world.Run(10'000);
    const bool leads = world.Propose("the last one");
    world.Run(3000);
    ASSERT_EQ(world.fault(), "");
    EXPECT_TRUE(leads);
    ASSERT_TRUE(world.settled()) << world.Describe();
    world.RestoreAFollower();
    world.Run(4000);
    ASSERT_EQ(world.fault(), "");
    EXPECT_TRUE(world.settled()) << "on an older disk: " << world.Describe();
    copies += world.copies();
    entries += world.history().size();
  }
  // Otherwise the courses show less than they seem to.
  if (end - begin > 1) {
    EXPECT_GT(copies, 0);
    EXPECT_GT(entries, (end - begin) * 100);
  }
}

}  // namespace
}  // namespace kalamdb::cluster
