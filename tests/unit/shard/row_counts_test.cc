// Counts of rows: what writes do to them, and which of them a start believes.
#include "shard/row_counts.h"

#include "catalog/changes.h"
#include "shard/row_estimate.h"
#include "shard_fixture.h"

namespace kalamdb::shard {
namespace {

class Counts : public ShardFixture {
 protected:
  void SetUp() override { Start(); }
  void TearDown() override {
    if (executor_ != nullptr) Crash();
  }
  void OnApplied(const CommitRecord& record) override {
    ShardFixture::OnApplied(record);
    if (counts_ != nullptr) counts_->Add(record);
  }
  void Start() {
    Open();
    counts_ = RowCounts::Open(store_.get(), executor_.get()).Take();
  }
  void End() {
    EXPECT_TRUE(counts_->Save().ok());
    EXPECT_TRUE(counts_->Save().ok()) << "a second time changes nothing";
    Crash();
  }
  void Crash() {
    executor_->Stop();
    counts_.reset();
    Close();
  }
  TablePtr Table(const std::string& name) { return catalog_->FindTable("default", name).Take(); }
  // "rows tombstones", or "?".
  static std::string Text(const std::optional<RowCount>& count) {
    return count ? fmt::format("{} {}", count->rows, count->tombstones) : "?";
  }
  std::string Known(const TablePtr& table) { return Text(counts_->Find(table->id).Take()); }
  std::string Stored(const TablePtr& table) {
    return Text(
        CountStoredRows(*store_, storage::TablePrefix(table->id), nullptr, nullptr).Take().count);
  }
  int64_t SeqOf(const TablePtr& table, std::string_view owner, int64_t id) {
    return View(ShardFixture::Stored(*table, owner, id)).seq();
  }

  std::unique_ptr<RowCounts> counts_;
};

TEST_F(Counts, EveryKindOfWriteIsCounted) {
  const TablePtr t = Create("t");
  const TablePtr events = Create("events", TableKind::kStream);
  EXPECT_EQ(Known(t), "0 0");
  const auto step = [&](std::string_view owner, RowWrite w, std::string_view expected) {
    EXPECT_TRUE(Execute(t, std::string(owner), {std::move(w)}).status.ok());
    EXPECT_EQ(Known(t), expected);
    EXPECT_EQ(Stored(t), expected);
  };
  step("a", Insert(*t, 1, "x"), "1 0");
  step("b", Insert(*t, 1, "x"), "2 0");
  step("a", Update(*t, 1, "y", SeqOf(t, "a", 1)), "2 0");
  step("a", Delete(1, SeqOf(t, "a", 1)), "1 1");
  step("a", Insert(*t, 1, "again"), "2 0");
  RowWrite generated = Insert(*t, int64_t{1} << 60, "g");
  generated.op = WriteOp::kInsertGenerated;
  step("a", generated, "3 0");
  RowWrite erased = Delete(1, SeqOf(t, "b", 1));
  erased.op = WriteOp::kErase;
  step("b", erased, "2 0");
  step("a", Mutate(1, MakeMutation([](const RowView*, std::string*) {
                     return Result(Mutation::Action::kDelete);
                   })),
       "1 1");

  // A row that comes and goes within one batch, and a command that is refused.
  HeldExecutor held(executor_.get());
  Submitted insert = Submit(t, "c", {Insert(*t, 5, "x"), Insert(*t, 6, "x")});
  Submitted refused = Submit(t, "c", {Insert(*t, 7, "x"), Insert(*t, 5, "x")});
  Submitted gone = Submit(t, "c", {Mutate(5, MakeMutation([](const RowView*, std::string*) {
                                            return Result(Mutation::Action::kDelete);
                                          }))});
  held.Release();
  EXPECT_EQ(gone.Wait().deleted, 1u);
  EXPECT_EQ(Known(t), "2 2");
  EXPECT_EQ(Stored(t), "2 2");

  const int64_t seq = Execute(events, "a", {Event(*events, "x"), Event(*events, "y")}).last_seq;
  RowWrite deleted;
  deleted.op = WriteOp::kStreamDelete;
  deleted.expected_seq = seq;
  EXPECT_TRUE(Execute(events, "a", {deleted}).status.ok());
  EXPECT_EQ(Known(events), "1 0");
  EXPECT_EQ(Stored(events), "1 0");
}

TEST_F(Counts, ACleanEndIsBelievedAndACrashIsNot) {
  for (const char* name : {"touched", "rests"}) {
    const TablePtr t = Create(name);
    Execute(t, "a", {Insert(*t, 1, "x"), Insert(*t, 2, "x")});
  }
  End();
  for (int start = 0; start < 2; ++start) {
    Start();
    EXPECT_EQ(Known(Table("rests")), "2 0");
    Execute(Table("touched"), "a", {Insert(*Table("touched"), 10 + start, "x")});
    EXPECT_EQ(Known(Table("touched")), std::to_string(3 + start) + " 0");
    End();
  }

  Start();
  Execute(Table("touched"), "a", {Insert(*Table("touched"), 20, "x")});
  Crash();
  Start();
  EXPECT_EQ(Known(Table("touched")), "?");
  EXPECT_EQ(Known(Table("rests")), "?");
  EXPECT_EQ(Text(counts_->Count(Table("touched")->id, nullptr).Take()), "5 0");
  Execute(Table("touched"), "a", {Insert(*Table("touched"), 21, "x")});
  EXPECT_EQ(Known(Table("touched")), "6 0");
  End();

  // What was saved before the crash has not become true again.
  Start();
  EXPECT_EQ(Known(Table("touched")), "6 0");
  EXPECT_EQ(Known(Table("rests")), "?");
}

TEST_F(Counts, CountingMissesNothingThatIsWrittenMeanwhile) {
  Create("t");
  Crash();
  Start();
  const TablePtr t = Table("t");
  std::atomic<int64_t> written{0};
  std::atomic<bool> stop{false};
  std::thread writer([&] {
    while (!stop) {
      Execute(t, "b", {Insert(*t, ++written, "x")});
      if (written % 3 == 0) Execute(t, "b", {Delete(written, SeqOf(t, "b", written))});
    }
  });
  for (int i = 0; i < 50; ++i) {
    const int64_t before = written;
    while (written == before) std::this_thread::yield();
    EXPECT_TRUE(counts_->Count(t->id, nullptr).ok());
  }
  stop = true;
  writer.join();
  EXPECT_EQ(Known(t), Stored(t));
}

TEST_F(Counts, PartsOfATableAreEstimated) {
  const TablePtr t = Create("t");
  int64_t rows = 2500;
  for (const char* owner : {"a", "b", "c"}) {
    std::vector<RowWrite> writes;
    for (int64_t i = 0; i < rows; ++i) writes.push_back(Insert(*t, i, "some text"));
    ASSERT_TRUE(Execute(t, owner, std::move(writes)).status.ok());
    rows = owner[0] == 'a' ? 7500 : 300;
  }
  ASSERT_TRUE(store_->FlushMemtables().ok());
  const auto estimate = [&](std::string_view owner) {
    const std::string prefix = storage::OwnerPrefix(t->id, owner);
    return EstimateRows(*store_, counts_.get(), t->id, Family::kRows, prefix,
                        storage::PrefixEnd(prefix))
        .Take();
  };
  EXPECT_NEAR(static_cast<double>(estimate("a").rows), 2500, 750);
  EXPECT_NEAR(static_cast<double>(estimate("b").rows), 7500, 2250);
  EXPECT_EQ(estimate("c").rows, 300);
  EXPECT_TRUE(estimate("c").exact);
  EXPECT_EQ(estimate("nobody").rows, 0);
}

TEST_F(Counts, ATableThatWasDroppedLeavesNoCount) {
  const TablePtr t = Create("t");
  Execute(t, "a", {Insert(*t, 1, "x")});
  End();
  Start();
  std::string record;
  EXPECT_TRUE(store_->Get(Family::kMeta, catalog::RowCountKey(t->id), nullptr, &record).Take());
  EXPECT_TRUE(executor_->Execute(MetaCommand(catalog::PrepareDropTable(*catalog_, Table("t"))))
                  .status.ok());
  EXPECT_FALSE(store_->Get(Family::kMeta, catalog::RowCountKey(t->id), nullptr, &record).Take());
}

}  // namespace
}  // namespace kalamdb::shard
