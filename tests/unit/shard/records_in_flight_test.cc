// A leader decides further batches while earlier records wait for the other nodes.
#include <random>
#include <ranges>

#include "base/round_trips.h"
#include "catalog/changes.h"
#include "pipeline_fixture.h"
#include "shard/given_keys.h"
#include "shard/key_ceiling.h"
#include "shard/topic_log.h"

namespace kalamdb::shard {
namespace {

// A log whose majority answers when the test says so.
class HeldLog final : public RecordLog {
 public:
  // From now on records wait.
  void Hold() {
    Change([this] { agreed_ = proposed_; });
  }
  void AgreeOn(uint64_t records) {
    Change([&] { agreed_ += records; });
  }
  void AgreeOnAllBut(uint64_t records) {
    Change([&] { agreed_ = std::max(agreed_, proposed_ - std::min(proposed_, records)); });
  }
  void AgreeOnAll() {
    Change([this] { agreed_ = UINT64_MAX; });
  }
  // The oldest record that waits gets no answer. The log claims that all later ones are agreed on.
  void LoseOne() {
    Change([this] { lost_ = std::exchange(agreed_, UINT64_MAX) + 1; });
  }
  void set_refuses(bool refuses) {
    Change([&] { refuses_ = refuses; });
  }
  uint64_t proposed() {
    const std::lock_guard lock(mutex_);
    return proposed_;
  }
  // Returns when the commit thread has had a whole turn to take what was submitted before.
  void AwaitTurn() {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [this, then = waits_] { return waits_ >= then + 2; });
  }

  Result<Proposal> Propose(CommitRecord*) override {
    const std::lock_guard lock(mutex_);
    if (refuses_) return Status(ErrorCode::kUnavailable, "another node leads");
    return Proposal{++proposed_, 1};
  }
  Result<bool> AwaitAgreement(const Proposal& proposal,
                              std::chrono::steady_clock::time_point until) override {
    std::unique_lock lock(mutex_);
    if (changed_.wait_until(lock, until, [&] { return proposal.index <= agreed_; }))
      return proposal.index == lost_ ? Status(ErrorCode::kOutcomeUnknown, "lost")
                                     : Result<bool>(true);
    ++waits_;
    changed_.notify_all();
    return false;
  }
  Result<std::string> Next(uint64_t*) override { return InternalError("it leads"); }
  void Interrupt() override {}
  void SetBusy(bool) override {}
  void OnDurable(uint64_t) override {}
  [[nodiscard]] bool WantsSync() const override { return false; }
  void OnBehind() override {}

 private:
  void Change(const std::function<void()>& change) {
    const std::lock_guard lock(mutex_);
    change();
    changed_.notify_all();
  }

  std::mutex mutex_;
  std::condition_variable changed_;
  uint64_t proposed_ = 0, agreed_ = UINT64_MAX, lost_ = 0, waits_ = 0;
  bool refuses_ = false;
};

class RecordsInFlightTest : public PipelineTest {
 protected:
  void SetUp() override {
    options_.record_log = &held_log_;
    PipelineTest::SetUp();
  }
  void TearDown() override {
    held_log_.AgreeOnAll();
    PipelineTest::TearDown();
  }
  // The command gets a batch of its own, if the executor may decide it. A record has to be waiting
  // afterwards.
  Submitted Fly(Command command) {
    Submitted submitted(executor_.get(), std::move(command));
    held_log_.AwaitTurn();
    return submitted;
  }
  Submitted Fly(const TablePtr& table, RowWrite write) {
    return Fly(CommandOf(table, "u", {std::move(write)}));
  }
  // Gives the row this text, or deletes it if the text is empty.
  static RowWrite Set(const TablePtr& table, int64_t id, std::string text) {
    return Mutate(id, MakeMutation([=](const RowView* current, std::string* row) {
                    using enum Mutation::Action;
                    if (text.empty()) return current == nullptr ? kNothing : kDelete;
                    *row = RowOf(*table, id, text);
                    return current == nullptr ? kInsert : kUpdate;
                  }));
  }

  HeldLog held_log_;
};

TEST_F(RecordsInFlightTest, BatchesAreProposedAtOnceAndAppliedOneByOne) {
  const uint64_t before = held_log_.proposed();
  held_log_.Hold();
  Submitted first = Fly(table_, Set(table_, 1, "a"));
  Submitted duplicate = Fly(table_, Insert(*table_, 1, "b"));
  Submitted second = Fly(table_, Set(table_, 1, "c"));
  EXPECT_EQ(held_log_.proposed(), before + 2);
  EXPECT_EQ(Stored(*table_, "u", 1), "");
  EXPECT_EQ(duplicate.calls(), 0);  // its refusal rests on a record that may be lost

  held_log_.AgreeOn(1);
  EXPECT_EQ(first.Wait().inserted, 1u);
  EXPECT_EQ(duplicate.Wait().status.code(), ErrorCode::kAlreadyExists);
  EXPECT_EQ(TextOf(Stored(*table_, "u", 1)), "a");
  EXPECT_EQ(second.calls(), 0);

  held_log_.AgreeOn(1);
  EXPECT_EQ(second.Wait().updated, 1u);
  EXPECT_EQ(Seqs(*table_, "u").size(), 1u);
  EXPECT_EQ(recorder_.sets().size(), 2u);
}

TEST_F(RecordsInFlightTest, NothingBehindALostRecordIsApplied) {
  held_log_.Hold();
  Submitted first = Fly(table_, Insert(*table_, 1, "a"));
  Submitted duplicate = Fly(table_, Insert(*table_, 1, "b"));
  Submitted second = Fly(table_, Insert(*table_, 2, "c"));
  held_log_.LoseOne();
  EXPECT_EQ(first.Wait().status.code(), ErrorCode::kOutcomeUnknown);
  EXPECT_EQ(duplicate.Wait().status.code(), ErrorCode::kUnavailable);
  EXPECT_EQ(second.Wait().status.code(), ErrorCode::kOutcomeUnknown);
  EXPECT_TRUE(Seqs(*table_, "u").empty());
  EXPECT_TRUE(recorder_.sets().empty());
}

TEST_F(RecordsInFlightTest, NothingBuildsOnARecordThatTheLogRefused) {
  held_log_.Hold();
  Submitted first = Fly(table_, Insert(*table_, 1, "a"));
  held_log_.set_refuses(true);
  Submitted refused = Fly(table_, Insert(*table_, 2, "b"));
  held_log_.set_refuses(false);
  Submitted again = Fly(table_, Insert(*table_, 2, "c"));
  held_log_.AgreeOnAll();
  EXPECT_TRUE(first.Wait().status.ok());
  EXPECT_EQ(refused.Wait().status.code(), ErrorCode::kUnavailable);
  EXPECT_TRUE(again.Wait().status.ok());
  EXPECT_EQ(TextOf(Stored(*table_, "u", 2)), "c");
}

TEST_F(RecordsInFlightTest, TheMarkOfAGivenKeyOutlivesARefusedRecord) {
  held_log_.set_refuses(true);
  ASSERT_FALSE(Execute(table_, "u", {Insert(*table_, 1, "a")}).status.ok());
  held_log_.set_refuses(false);
  ASSERT_TRUE(Execute(table_, "u", {Insert(*table_, 1, "a")}).status.ok());
  EXPECT_TRUE(GivenKeys::Open(*store_, false)->MayHold(KeyOf(1)));
}

TEST_F(RecordsInFlightTest, AWriteBehindAChangeOfItsTableWaitsForIt) {
  held_log_.Hold();
  Submitted drop = Fly(MetaCommand(catalog::PrepareDropTable(*catalog_, table_)));
  Submitted write = Fly(table_, Insert(*table_, 1, "a"));
  held_log_.AgreeOnAll();
  EXPECT_TRUE(drop.Wait().status.ok());
  EXPECT_EQ(write.Wait().status.code(), ErrorCode::kRetry);
}

TEST_F(RecordsInFlightTest, TheirNumberIsBounded) {
  const uint64_t before = held_log_.proposed();
  held_log_.Hold();
  for (int64_t id = 0; std::cmp_less(id, RoundTrips::kMostInFlight + 3); ++id)
    Fly(table_, Insert(*table_, id, "a"));
  EXPECT_EQ(held_log_.proposed(), before + RoundTrips::kMostInFlight);
}

TEST_F(RecordsInFlightTest, TheCeilingOfKeysDoesNotHideThem) {
  held_log_.Hold();
  Fly(table_, Insert(*table_, 1000, "a"));
  std::vector<RowWrite> ascending;
  for (int64_t id = 0; std::cmp_less(id, KeyCeiling::kMissesPerSeek); ++id)
    ascending.push_back(Insert(*table_, id, "a"));
  Fly(CommandOf(table_, "u", std::move(ascending)));
  Submitted duplicate = Fly(table_, Insert(*table_, 1000, "b"));
  held_log_.AgreeOnAll();
  EXPECT_EQ(duplicate.Wait().status.code(), ErrorCode::kAlreadyExists);
  EXPECT_EQ(Execute(table_, "u", {Insert(*table_, 1000, "c")}).status.code(),
            ErrorCode::kAlreadyExists);
}

TEST_F(RecordsInFlightTest, TopicsGoOnFromThem) {
  const catalog::TopicInfo topic{.name = "default.topic", .id = 900};
  ASSERT_TRUE(executor_->Execute(MetaCommand(catalog::PrepareTopic(topic))).status.ok());
  std::string message;
  TopicMessage().AppendTo(&message);
  const auto fly = [&](TopicWrite::Op op) {
    Command command;
    command.topics.push_back({op, topic.name, topic.id, 0, "group", 0, 1, message});
    return Fly(std::move(command));
  };
  held_log_.Hold();
  fly(TopicWrite::Op::kAppend);
  fly(TopicWrite::Op::kAppend);
  Submitted first = fly(TopicWrite::Op::kAcknowledgeOnce);
  Submitted second = fly(TopicWrite::Op::kAcknowledgeOnce);
  held_log_.AgreeOnAll();
  EXPECT_TRUE(first.Wait().status.ok());
  EXPECT_EQ(second.Wait().status.code(), ErrorCode::kConflict);
  EXPECT_EQ(TopicLog(store_.get()).ExtentOf({topic.id, 0})->end.offset, 2);
}

TEST_F(RecordsInFlightTest, AHorizonDoesNotFall) {
  std::vector<RowWrite> erasures;
  for (int64_t id : {1, 2}) {
    ASSERT_TRUE(Execute(table_, "u", {Set(table_, id, "a")}).status.ok());
    erasures.push_back(Delete(id, Execute(table_, "u", {Set(table_, id, "")}).last_seq));
    erasures.back().op = WriteOp::kErase;
  }
  held_log_.Hold();
  Fly(table_, erasures[1]);
  Submitted older = Fly(table_, erasures[0]);
  held_log_.AgreeOnAll();
  ASSERT_TRUE(older.Wait().status.ok());
  EXPECT_EQ(*Horizon(*store_, nullptr, storage::OwnerPrefix(table_->id, "u")),
            erasures[1].expected_seq);
}

// The model knows nothing of records: it applies one write after the other.
TEST_F(RecordsInFlightTest, UniqueAndForeignKeysHoldAsIfEachWriteWereApplied) {
  const auto [parents, children] = CreateFamily();
  std::map<int64_t, std::string> parent_rows, child_rows;
  const auto has = [](const auto& rows, const std::string& text) {
    return std::ranges::contains(rows | std::views::values, text);
  };
  std::mt19937 random(7);
  std::vector<std::pair<Submitted, bool>> expected;
  held_log_.Hold();
  for (int step = 0; step < 600; ++step) {
    Fly(table_, Insert(*table_, step, "a"));  // waits, whatever becomes of the next write
    const bool of_parent = random() % 2 == 0;
    const auto id = static_cast<int64_t>(random() % 3);
    const std::string text = std::array{"", "", "a", "b", "c"}[random() % 5];
    auto& rows = of_parent ? parent_rows : child_rows;
    const std::string old = rows.contains(id) ? rows[id] : "";
    const bool allowed =
        text == old || (of_parent ? !has(parent_rows, text) && !has(child_rows, old)
                                  : text.empty() || has(parent_rows, text));
    if (allowed && text.empty()) rows.erase(id);
    if (allowed && !text.empty()) rows[id] = text;
    const TablePtr& table = of_parent ? parents : children;
    expected.emplace_back(Fly(table, Set(table, id, text)), allowed);
    held_log_.AgreeOnAllBut(1 + random() % 8);
  }
  held_log_.AgreeOnAll();
  for (size_t step = 0; step < expected.size(); ++step)
    ASSERT_EQ(expected[step].first.Wait().status.ok(), expected[step].second) << "step " << step;
}

}  // namespace
}  // namespace kalamdb::shard
