// What commands and listeners learn when the disk or memory fails during a commit.
#include "../storage/unsynced_env.h"
#include "pipeline_fixture.h"

namespace kalamdb::shard {
namespace {

class DurabilityTest : public PipelineTest {
 protected:
  void SetUp() override {
    store_options_.env = unsynced_.env.get();
    PipelineTest::SetUp();
  }
  UnsyncedEnv unsynced_;
};

TEST_F(DurabilityTest, OnlyEventsAreAnsweredBeforeTheSync) {
  const TablePtr stream = Create("events", TableKind::kStream);
  uint64_t syncs = unsynced_.fs->syncs();
  ASSERT_TRUE(Execute(stream, "u", {Event(*stream, "a")}).status.ok());
  EXPECT_EQ(unsynced_.fs->syncs(), syncs);
  ASSERT_TRUE(Execute(table_, "u", {Insert(*table_, 1, "a")}).status.ok());
  EXPECT_EQ(unsynced_.fs->syncs(), syncs + 1);

  syncs = unsynced_.fs->syncs();
  HeldExecutor held(executor_.get());
  Submitted event = Submit(stream, "u", {Event(*stream, "b")});
  Submitted row = Submit(table_, "u", {Insert(*table_, 2, "a")});
  Submitted late = Submit(stream, "u", {Event(*stream, "c")});
  held.Release();
  EXPECT_TRUE(event.Wait().status.ok() && row.Wait().status.ok() && late.Wait().status.ok());
  EXPECT_EQ(unsynced_.fs->syncs(), syncs + 1);
}

TEST_F(DurabilityTest, AFailedCommitIsToldToEveryCommandOfTheBatch) {
  HeldExecutor held(executor_.get());
  Submitted a = Submit(table_, "u", {Insert(*table_, 1, "a")});
  Submitted duplicate = Submit(table_, "u", {Insert(*table_, 1, "b")});
  unsynced_.fs->Crash();
  held.Release();
  EXPECT_EQ(a.Wait().status.code(), ErrorCode::kOutcomeUnknown);
  EXPECT_EQ(duplicate.Wait().status.code(), ErrorCode::kUnavailable);  // it wrote nothing
  EXPECT_EQ(a.Wait().inserted, 0u);
  EXPECT_TRUE(recorder_.sets().empty());
}

TEST_F(DurabilityTest, AWriteWhoseSyncFailedIsDoneAgainAndToldOnce) {
  ASSERT_TRUE(Execute(table_, "u", {Insert(*table_, 1, "before")}).status.ok());
  unsynced_.fs->FailSyncs(1);
  const CommandOutcome outcome = Execute(table_, "u", {Insert(*table_, 2, "again")});
  ASSERT_TRUE(outcome.status.ok()) << outcome.status.message();
  EXPECT_EQ(recorder_.sets().size(), 2u);
  EXPECT_EQ(Boundary(*table_, "u"), outcome.last_seq);
  table_.reset();
  Close();
  unsynced_.fs->LosePower(nullptr);
  Open();
  table_ = *catalog_->FindTable("default", "t");
  EXPECT_EQ(TextOf(Stored(*table_, "u", 1)), "before");
  EXPECT_EQ(TextOf(Stored(*table_, "u", 2)), "again");
  EXPECT_EQ(Seqs(*table_, "u").size(), 2u);
}

// The disk fails for good in the middle of a commit: whoever waited is told that nobody knows,
// nobody reads the row, and subscribers hear nothing. A restart may find it, and then whole.
TEST_F(DurabilityTest, AnUnknownOutcomeIsToldAsSuchAndReadByNobody) {
  replica_.reset();  // it hears of what was committed, and a restart may find more
  for (const bool restart : {false, true}) {
    const int64_t id = restart ? 2 : 1;
    const size_t told = recorder_.sets().size();
    unsynced_.fs->FailSyncs(INT32_MAX);
    EXPECT_EQ(Execute(table_, "u", {Insert(*table_, id, "x")}).status.code(),
              ErrorCode::kOutcomeUnknown);
    EXPECT_EQ(Execute(table_, "u", {Insert(*table_, 9, "x")}).status.code(),
              ErrorCode::kUnavailable);
    EXPECT_EQ(Stored(*table_, "u", id), "");
    EXPECT_EQ(recorder_.sets().size(), told);
    unsynced_.fs->FailSyncs(0);
    if (restart) {
      table_.reset();
      Close();  // the page cache survives a restart of the process
      Open();
      table_ = *catalog_->FindTable("default", "t");
      const std::string row = Stored(*table_, "u", id);
      EXPECT_EQ(Seqs(*table_, "u").size(), row.empty() ? 1u : 2u);
      EXPECT_EQ(Boundary(*table_, "u") >= (row.empty() ? 0 : View(row).seq()), true);
    } else {
      const auto until = std::chrono::steady_clock::now() + std::chrono::seconds(20);
      Status status;
      do {
        status = Execute(table_, "u", {Insert(*table_, id, "y")}).status;
        ASSERT_LT(std::chrono::steady_clock::now(), until) << status.message();
      } while (!status.ok());
      EXPECT_EQ(TextOf(Stored(*table_, "u", id)), "y");
    }
  }
}

TEST_F(PipelineTest, ACommandWithoutMemoryIsAnsweredAndTheOthersGoOn) {
  HeldExecutor held(executor_.get());
  Submitted before = Submit(table_, "u", {Insert(*table_, 1, "a")});
  Submitted fails =
      Submit(table_, "u",
             {Insert(*table_, 2, "b"), Mutate(3, MakeMutation([](const RowView*, std::string*) {
                                                throw std::bad_alloc();
                                                return Result(Mutation::Action::kNothing);
                                              }))});
  Submitted after = Submit(table_, "u", {Insert(*table_, 4, "d")});
  Command deaf = CommandOf(table_, "u", {Insert(*table_, 5, "e")});
  deaf.done = [](CommandOutcome) { throw std::bad_alloc(); };
  executor_->Submit(std::move(deaf));
  held.Release();
  EXPECT_TRUE(before.Wait().status.ok());
  EXPECT_EQ(fails.Wait().status.code(), ErrorCode::kUnavailable);
  EXPECT_TRUE(after.Wait().status.ok());
  ASSERT_TRUE(Execute(table_, "u", {Insert(*table_, 6, "f")}).status.ok());
  EXPECT_EQ(Stored(*table_, "u", 2), "");
  EXPECT_NE(Stored(*table_, "u", 5), "");
  EXPECT_EQ(Seqs(*table_, "u").size(), 4u);
}

class ListenerWithoutMemory final : public ChangeListener {
 public:
  bool Wants(TableId, std::string_view) override { return true; }
  void OnCommit(const ChangeSetPtr&) override { throw std::bad_alloc(); }
  void OnLost(TableId, std::string_view owner) override { lost += owner; }
  std::string lost;
};

TEST_F(PipelineTest, AListenerLearnsThatItMissedAChange) {
  ListenerWithoutMemory listener;
  executor_->set_listener(&listener);
  EXPECT_TRUE(Execute(table_, "u", {Insert(*table_, 1, "a")}).status.ok());
  EXPECT_TRUE(Execute(table_, "v", {Insert(*table_, 1, "a")}).status.ok());
  EXPECT_EQ(listener.lost, "uv");
  executor_->set_listener(nullptr);
}

// Many threads on the same owners: the order of versions is the order of commits and of what
// listeners are told.
}  // namespace
}  // namespace kalamdb::shard
