// Batches, order, publication and bounds of the commit pipeline.
#include <future>

#include "base/snowflake.h"
#include "catalog/changes.h"
#include "pipeline_fixture.h"
#include "shard/owner_eraser.h"
#include "shard/shard_map.h"

namespace kalamdb::shard {
namespace {

TEST_F(PipelineTest, CommandsOfOneBatchSeeThoseBeforeThem) {
  const uint64_t batches = executor_->stats().batches;
  HeldExecutor held(executor_.get());
  const auto append = [&](std::string v) {
    return Mutate(1, MakeMutation([this, v](const RowView* current, std::string* row) {
                    if (current == nullptr) return Result(Mutation::Action::kNothing);
                    *row = RowOf(*table_, 1, TextOf(current->bytes()) + v);
                    return Result(Mutation::Action::kUpdate);
                  }));
  };
  const auto remove = Mutate(
      1, MakeMutation([](const RowView* current, std::string*) {
        return Result(current == nullptr ? Mutation::Action::kNothing : Mutation::Action::kDelete);
      }));
  Submitted before = Submit(table_, "u", {append("x")});
  Submitted insert = Submit(table_, "u", {Insert(*table_, 1, "a")});
  Submitted duplicate = Submit(table_, "u", {Insert(*table_, 1, "b")});
  Submitted update = Submit(table_, "u", {append("c")});
  Submitted gone = Submit(table_, "u", {remove});
  Submitted again = Submit(table_, "u", {Insert(*table_, 1, "d")});
  held.Release();
  EXPECT_EQ(before.Wait().updated, 0u);
  EXPECT_EQ(insert.Wait().inserted, 1u);
  EXPECT_EQ(duplicate.Wait().status.code(), ErrorCode::kAlreadyExists);
  EXPECT_EQ(update.Wait().updated, 1u);
  EXPECT_EQ(gone.Wait().deleted, 1u);
  EXPECT_EQ(again.Wait().inserted, 1u);
  EXPECT_EQ(executor_->stats().batches, batches + 1);
  const std::string row = Stored(*table_, "u", 1);
  EXPECT_EQ(TextOf(row), "d");
  EXPECT_EQ(View(row).insert_seq(), insert.Wait().last_seq);
  EXPECT_EQ(Seqs(*table_, "u").size(), 1u);
}

TEST_F(PipelineTest, ACommandThatFailsLeavesNothingToThoseBehindIt) {
  HeldExecutor held(executor_.get());
  Submitted a = Submit(table_, "u", {Insert(*table_, 1, "a")});
  Submitted b = Submit(table_, "u", {Insert(*table_, 2, "b"), Insert(*table_, 1, "b")});
  Submitted c = Submit(table_, "u", {Insert(*table_, 2, "c")});
  held.Release();
  EXPECT_TRUE(a.Wait().status.ok());
  EXPECT_EQ(b.Wait().status.code(), ErrorCode::kAlreadyExists);
  EXPECT_TRUE(c.Wait().status.ok());
  EXPECT_EQ(TextOf(Stored(*table_, "u", 2)), "c");
  EXPECT_EQ(Seqs(*table_, "u").size(), 2u);
  EXPECT_EQ(executor_->stats().conflicts, 1u);
}

TEST_F(PipelineTest, ACommandMayBoundTheRowsThatItGetsBack) {
  const int64_t seq = Execute(table_, "u", {Insert(*table_, 1, std::string(1000, 'a'))}).last_seq;
  const auto remove = [&](size_t most) {
    Command command = CommandOf(table_, "u", {Delete(1, seq)});
    command.most_changed_bytes = most;
    return executor_->Execute(std::move(command));
  };
  EXPECT_EQ(remove(1000).status.code(), ErrorCode::kNeedsWorker);
  EXPECT_FALSE(View(Stored(*table_, "u", 1)).deleted());
  EXPECT_EQ(remove(2000).deleted, 1u);
}

TEST_F(PipelineTest, AMetaChangeCountsForEveryCommandBehindIt) {
  HeldExecutor held(executor_.get());
  TablePtr altered;
  Submitted before = Submit(table_, "u", {Insert(*table_, 1, "a")});
  Submitted alter(executor_.get(), MetaCommand(catalog::PrepareAlterTable(
                                       *catalog_, table_, catalog::WithColumn(*table_->schema, "n"),
                                       table_->options, 1, &altered)));
  Submitted after = Submit(table_, "u", {Insert(*table_, 2, "a")});
  held.Release();
  EXPECT_TRUE(before.Wait().status.ok());
  EXPECT_TRUE(alter.Wait().status.ok());
  EXPECT_EQ(after.Wait().status.code(), ErrorCode::kRetry);
  EXPECT_EQ(*catalog_->FindTable("default", "t"), altered);
}

TEST_F(PipelineTest, ChangesAreToldInOrderOfCommitWithBothVersions) {
  const int64_t first = Execute(table_, "u", {Insert(*table_, 1, "a")}).last_seq;
  HeldExecutor held(executor_.get());
  Submitted update = Submit(table_, "u", {Update(*table_, 1, "b", first)});
  Submitted failed = Submit(table_, "u", {Delete(1, first)});
  Submitted other = Submit(table_, "v", {Insert(*table_, 1, "x"), Insert(*table_, 2, "y")});
  held.Release();
  const int64_t second = update.Wait().last_seq;
  EXPECT_FALSE(failed.Wait().status.ok());
  ASSERT_TRUE(other.Wait().status.ok());
  const int64_t third = Execute(table_, "u", {Delete(1, second)}).last_seq;

  const auto sets = recorder_.sets();
  ASSERT_EQ(sets.size(), 4u);
  const RowChange& inserted = sets[0]->changes.at(0);
  EXPECT_EQ(inserted.kind, RowChange::Kind::kInsert);
  EXPECT_EQ(inserted.key, KeyOf(1));
  EXPECT_EQ(inserted.seq, first);
  EXPECT_EQ(inserted.old_row, "");
  EXPECT_EQ(TextOf(inserted.new_row), "a");
  const RowChange& updated = sets[1]->changes.at(0);
  EXPECT_EQ(updated.kind, RowChange::Kind::kUpdate);
  EXPECT_EQ(updated.old_row, inserted.new_row);
  EXPECT_EQ(TextOf(updated.new_row), "b");
  EXPECT_EQ(sets[2]->owner, "v");
  EXPECT_EQ(sets[2]->table, table_);
  EXPECT_EQ(sets[2]->changes.size(), 2u);
  const RowChange& deleted = sets[3]->changes.at(0);
  EXPECT_EQ(deleted.kind, RowChange::Kind::kDelete);
  EXPECT_EQ(deleted.seq, third);
  EXPECT_EQ(deleted.old_row, updated.new_row);
  EXPECT_TRUE(View(deleted.new_row).deleted());
  EXPECT_GT(sets[3]->committed_micros, 0);
}

TEST_F(PipelineTest, NothingIsBuiltForATableThatNobodyWatches) {
  recorder_.set_unwanted(table_->id);
  ASSERT_TRUE(Execute(table_, "u", {Insert(*table_, 1, "a")}).status.ok());
  EXPECT_TRUE(recorder_.sets().empty());
}

// Forgets every change set at once, looking at its bytes first.
class ForgetfulListener final : public ChangeListener {
 public:
  bool Wants(TableId, std::string_view) override { return true; }
  void OnCommit(const ChangeSetPtr& set) override {
    for (const RowChange& c : set->changes) {
      texts += c.old_row.empty() ? "-" : TextOf(c.old_row);
      texts += ">" + TextOf(c.new_row) + " ";
    }
  }
  void OnLost(TableId, std::string_view) override {}
  std::string texts;
};

TEST_F(PipelineTest, OldVersionsOutliveTheChangesThatMadeThem) {
  ForgetfulListener forgetful;
  executor_->set_listener(&forgetful);
  HeldExecutor held(executor_.get());
  std::vector<Submitted> all;
  for (const char* v : {"a long text a long text a long text", "b", "c"}) {
    all.push_back(Submit(
        table_, "u", {Mutate(1, MakeMutation([this, v](const RowView* current, std::string* row) {
                               *row = RowOf(*table_, 1, v);
                               return Result(current == nullptr ? Mutation::Action::kInsert
                                                                : Mutation::Action::kUpdate);
                             }))}));
  }
  held.Release();
  for (Submitted& s : all) EXPECT_TRUE(s.Wait().status.ok());
  EXPECT_EQ(forgetful.texts,
            "->a long text a long text a long text a long text a long text a long text>b b>c ");
  executor_->set_listener(nullptr);
}

TEST_F(PipelineTest, AStreamDeleteTellsTheEventThatIsGone) {
  const TablePtr stream = Create("events", TableKind::kStream);
  const int64_t seq = Execute(stream, "u", {Event(*stream, "a")}).last_seq;
  RowWrite remove;
  remove.op = WriteOp::kStreamDelete;
  remove.expected_seq = seq;
  ASSERT_EQ(Execute(stream, "u", {remove}).deleted, 1u);
  const auto sets = recorder_.sets();
  ASSERT_EQ(sets.size(), 2u);
  EXPECT_EQ(sets[1]->changes.at(0).kind, RowChange::Kind::kDelete);
  EXPECT_EQ(sets[1]->changes.at(0).old_row, sets[0]->changes.at(0).new_row);
  EXPECT_EQ(sets[1]->changes.at(0).new_row, "");
  EXPECT_EQ(sets[1]->changes.at(0).key, sets[0]->changes.at(0).key);
  // Whoever has the event from a snapshot hears of it.
  EXPECT_GT(sets[1]->changes.at(0).seq, seq);
  EXPECT_EQ(Boundary(*stream, "u"), sets[1]->changes.at(0).seq);
}

// As the audit log does with each statement that runs as another user.
TEST_F(PipelineTest, RecordsWithoutAnEffectInMemoryShareABatch) {
  const uint64_t before = executor_->stats().batches;
  HeldExecutor held(executor_.get());
  std::vector<Submitted> all;
  for (int i = 0; i < 10; ++i) {
    Command record;
    record.meta.emplace().batch.Put(Family::kMeta, fmt::format("Arecord {}", i), "x");
    all.emplace_back(executor_.get(), std::move(record));
    all.push_back(Submit(table_, "u", {Insert(*table_, i, "a")}));
  }
  held.Release();
  for (Submitted& s : all) EXPECT_TRUE(s.Wait().status.ok());
  EXPECT_LE(executor_->stats().batches, before + 2);  // one may be of what held the executor
}

TEST_F(PipelineTest, AFullQueueRefusesAndStillAnswersEveryCommandOnce) {
  options_.max_queued_commands = 4;
  Open();
  const TablePtr table = *catalog_->FindTable("default", "t");
  HeldExecutor held(executor_.get());
  std::vector<Submitted> all;
  for (int i = 0; i < 8; ++i) all.push_back(Submit(table, "u", {Insert(*table, i, "a")}));
  held.Release();
  for (int i = 0; i < 8; ++i) {
    const CommandOutcome& o = all[i].Wait();
    EXPECT_EQ(o.status.code(), i < 4 ? ErrorCode::kOk : ErrorCode::kUnavailable) << i;
    EXPECT_NE(all[i].thread(), std::this_thread::get_id());
  }
  executor_.reset();
  for (Submitted& s : all) EXPECT_EQ(s.calls(), 1);
}

TEST_F(PipelineTest, QueuedBytesAreBoundedButForOneCommand) {
  options_.max_queued_bytes = 1000;
  Open();
  const TablePtr table = *catalog_->FindTable("default", "t");
  HeldExecutor held(executor_.get());
  const std::string big(5000, 'x');
  Submitted fits = Submit(table, "u", {Insert(*table, 1, big)});
  Submitted refused = Submit(table, "u", {Insert(*table, 2, big)});
  Submitted small = Submit(table, "u", {Insert(*table, 3, "a")});
  held.Release();
  EXPECT_TRUE(fits.Wait().status.ok());
  EXPECT_TRUE(small.Wait().status.ok());
  EXPECT_EQ(refused.Wait().status.code(), ErrorCode::kUnavailable);
}

// What is being committed counts as what waits does.
TEST_F(PipelineTest, BytesCountUntilTheirCommandIsAnswered) {
  options_.max_queued_bytes = 4000;
  Open();
  const TablePtr table = *catalog_->FindTable("default", "t");
  Gate held, go;
  const auto hold = MakeMutation([&](const RowView*, std::string*) {
    held.Open();
    go.Wait();
    return Result(Mutation::Action::kNothing);
  });
  const std::string text(1500, 'x');
  Submitted first = Submit(table, "u", {Insert(*table, 1, text), Mutate(9, hold)});
  held.Wait();
  Submitted second = Submit(table, "u", {Insert(*table, 2, text)});
  Submitted third = Submit(table, "u", {Insert(*table, 3, text)});
  const std::string large(50'000, 'x');
  Submitted oversized = Submit(table, "u", {Insert(*table, 4, large)});
  Submitted another = Submit(table, "u", {Insert(*table, 5, large)});
  go.Open();
  EXPECT_TRUE(first.Wait().status.ok());
  EXPECT_TRUE(second.Wait().status.ok());
  EXPECT_EQ(third.Wait().status.code(), ErrorCode::kUnavailable);
  EXPECT_TRUE(oversized.Wait().status.ok());
  EXPECT_EQ(another.Wait().status.code(), ErrorCode::kUnavailable);
  EXPECT_TRUE(Execute(table, "u", {Insert(*table, 5, large)}).status.ok());
}

TEST_F(PipelineTest, ALongQueueIsCutIntoBatches) {
  options_.max_batch_bytes = 2000;
  Open();
  const TablePtr table = *catalog_->FindTable("default", "t");
  const uint64_t batches = executor_->stats().batches;
  HeldExecutor held(executor_.get());
  std::vector<Submitted> all;
  const std::string text(500, 'x');
  for (int i = 0; i < 12; ++i) all.push_back(Submit(table, "u", {Insert(*table, i, text)}));
  held.Release();
  for (Submitted& s : all) EXPECT_TRUE(s.Wait().status.ok());
  EXPECT_GE(executor_->stats().batches, batches + 3);
  EXPECT_LE(executor_->stats().batches, batches + 6);
}

TEST_F(PipelineTest, OldRowsCountForTheSizeOfABatch) {
  options_.max_batch_bytes = 20'000;
  Open();
  const TablePtr table = *catalog_->FindTable("default", "t");
  const std::string text(10'000, 'x');
  std::vector<int64_t> seqs;
  for (int i = 0; i < 8; ++i)
    seqs.push_back(Execute(table, "u", {Insert(*table, i, text)}).last_seq);
  const uint64_t batches = executor_->stats().batches;
  HeldExecutor held(executor_.get());
  std::vector<Submitted> all;
  for (int i = 0; i < 8; ++i) all.push_back(Submit(table, "u", {Update(*table, i, "", seqs[i])}));
  held.Release();
  for (Submitted& s : all) EXPECT_TRUE(s.Wait().status.ok());
  EXPECT_GE(executor_->stats().batches, batches + 4);
}

TEST_F(PipelineTest, SmallCommandsDoNotWaitForAllTheLargeOnes) {
  HeldExecutor held(executor_.get());
  const std::string text(200'000, 'x');
  Submitted first = Submit(table_, "u", {Insert(*table_, 1, text)});
  Submitted second = Submit(table_, "u", {Insert(*table_, 2, text)});
  Submitted small = Submit(table_, "v", {Insert(*table_, 3, "a")});
  held.Release();
  EXPECT_TRUE(first.Wait().status.ok());
  EXPECT_LT(small.Wait().last_seq, second.Wait().last_seq);
}

TEST_F(PipelineTest, ABarrierWaitsForTheLargeCommandsToo) {
  HeldExecutor held(executor_.get());
  const std::string text(200'000, 'x');
  const uint64_t before = executor_->stats().rows;
  Submitted first = Submit(table_, "u", {Insert(*table_, 1, text)});
  Submitted second = Submit(table_, "u", {Insert(*table_, 2, text)});
  std::promise<uint64_t> rows;
  Command barrier;
  barrier.is_barrier = true;
  barrier.done = [&](const CommandOutcome&) { rows.set_value(executor_->stats().rows); };
  executor_->Submit(std::move(barrier));
  held.Release();
  EXPECT_EQ(rows.get_future().get(), before + 2);
}

TEST_F(PipelineTest, AnErasureWaitsForTheLargeCommandsOfItsOwner) {
  const std::string text(200'000, 'x');
  HeldExecutor held(executor_.get());
  Submitted first = Submit(table_, "u", {Insert(*table_, 1, text)});
  Submitted second = Submit(table_, "u", {Insert(*table_, 2, text)});
  // Lets the writer go on once the erasure has submitted its first command.
  struct Releasing final : CommandExecutor {
    Releasing(CommandExecutor* e, HeldExecutor* h) : below(e), held(h) {}
    void Submit(Command command) override {
      below->Submit(std::move(command));
      held->Release();
    }
    void AddMetaListener(catalog::MetaListener*) override {}
    CommandExecutor* below;
    HeldExecutor* held;
  } releasing(executor_.get(), &held);
  const Result<size_t> erased =
      OwnerEraser(store_.get(), catalog_.get(), &releasing, "u").Erase({});
  held.Release();
  ASSERT_TRUE(erased.ok());
  EXPECT_EQ(*erased, 2U);
}

TEST_F(PipelineTest, AnErasureDeletesEntriesThatADroppedIndexHasLeft) {
  catalog::TableInfo wanted = *table_;
  ++wanted.last_index;
  catalog::TablePtr changed;
  catalog::MetaChange change =
      catalog::PrepareChangeRules(*catalog_, table_, wanted, &changed).Take();
  const std::string entry = storage::IndexPrefix(table_->id, wanted.last_index, "u") + "secret";
  change.batch.Put(storage::Family::kSeqs, entry, {});
  ASSERT_TRUE(executor_->Execute(std::move(change)).ok());
  ASSERT_TRUE(OwnerEraser(store_.get(), catalog_.get(), executor_.get(), "u").Erase({}).ok());
  std::string value;
  EXPECT_FALSE(*store_->Get(storage::Family::kSeqs, entry, nullptr, &value));
}

TEST_F(PipelineTest, AnOwnerTakesNoWritesWhileItIsErased) {
  {
    OwnerEraser eraser(store_.get(), catalog_.get(), executor_.get(), "u");
    ASSERT_TRUE(eraser.Erase({}).ok());
    EXPECT_EQ(Submit(table_, "u", {Insert(*table_, 1, "a")}).Wait().status.code(),
              ErrorCode::kUnavailable);
    EXPECT_TRUE(Submit(table_, "other", {Insert(*table_, 1, "a")}).Wait().status.ok());
  }
  EXPECT_TRUE(Submit(table_, "u", {Insert(*table_, 1, "a")}).Wait().status.ok());
}

TEST_F(PipelineTest, ClosingFinishesWhatWasSubmitted) {
  std::vector<Submitted> all;
  {
    HeldExecutor held(executor_.get());
    for (int i = 0; i < 100; ++i) all.push_back(Submit(table_, "u", {Insert(*table_, i, "a")}));
  }
  executor_.reset();
  for (Submitted& s : all) {
    EXPECT_EQ(s.calls(), 1);
    EXPECT_TRUE(s.Wait().status.ok());
  }
  EXPECT_NE(Stored(*table_, "u", 99), "");
}

TEST_F(PipelineTest, StoppedItFinishesWhatWasSubmittedAndRefusesTheRest) {
  std::vector<Submitted> all;
  {
    HeldExecutor held(executor_.get());
    for (int i = 0; i < 10; ++i) all.push_back(Submit(table_, "u", {Insert(*table_, i, "a")}));
  }
  executor_->Stop();
  for (Submitted& s : all) {
    EXPECT_EQ(s.calls(), 1);
    EXPECT_TRUE(s.Wait().status.ok());
  }
  Submitted late = Submit(table_, "u", {Insert(*table_, 10, "a")});
  EXPECT_EQ(late.Wait().status.code(), ErrorCode::kUnavailable);
  executor_->Stop();
}

TEST_F(PipelineTest, ASnapshotKnowsUpToWhichVersionItSees) {
  const int64_t first = Execute(table_, "u", {Insert(*table_, 1, "a")}).last_seq;
  const storage::SnapshotPtr snapshot = store_->GetSnapshot();
  const int64_t second = Execute(table_, "u", {Insert(*table_, 2, "a")}).last_seq;
  EXPECT_EQ(*SnapshotBoundary(*store_, *snapshot, *table_, "u"), first);
  EXPECT_EQ(Boundary(*table_, "u"), second);
  const TablePtr shared = Create("s", TableKind::kShared);
  EXPECT_EQ(Boundary(*shared, ""), 0);
}

TEST_F(PipelineTest, ConcurrentSubmittersKeepOneOrder) {
  constexpr int kThreads = 4, kCommands = 500;
  const TablePtr shared = Create("s", TableKind::kShared);
  std::vector<std::thread> threads;
  std::atomic<int> failed{0};
  for (int t = 0; t < kThreads; ++t) {
    threads.emplace_back([&, t] {
      std::vector<Submitted> mine;
      for (int i = 0; i < kCommands; ++i) {
        const int64_t id = t * kCommands + i;
        Command c = CommandOf(table_, fmt::format("u{}", i % 3), {Insert(*table_, id, "a")});
        c.rows.push_back(
            CommandOf(shared, "", {Insert(*shared, id, "a"), Insert(*shared, -1 - id, "b")})
                .rows[0]);
        mine.emplace_back(executor_.get(), std::move(c));
      }
      int64_t last = 0;
      for (Submitted& s : mine) {
        const CommandOutcome& o = s.Wait();
        // One submitter's commands are committed in the order in which it submitted them.
        const int64_t seq = o.status.ok() ? View(o.rows.at(1)).seq() : 0;
        if (!o.status.ok() || seq <= last) ++failed;
        last = seq;
      }
    });
  }
  for (std::thread& t : threads) t.join();
  EXPECT_EQ(failed, 0);

  std::map<std::pair<TableId, std::string>, std::vector<int64_t>> told;
  for (const ChangeSetPtr& set : recorder_.sets()) {
    for (const RowChange& c : set->changes) told[{set->table->id, set->owner}].push_back(c.seq);
  }
  ASSERT_EQ(told.size(), 4u);
  for (const auto& [part, seqs] : told) {
    EXPECT_TRUE(std::is_sorted(seqs.begin(), seqs.end()));
    const auto stored = Seqs(part.first == table_->id ? *table_ : *shared, part.second);
    ASSERT_EQ(stored.size(), seqs.size());
    EXPECT_TRUE(std::equal(seqs.begin(), seqs.end(), stored.begin(),
                           [](int64_t a, const auto& b) { return a == b.first; }));
  }
  EXPECT_EQ(Seqs(*shared, "").size(), 2u * kThreads * kCommands);
}

// Increments by many threads, each a mutation on one row: none is lost and none is sent back.
TEST_F(PipelineTest, ConcurrentMutationsOfOneRowAllCount) {
  ASSERT_TRUE(Execute(table_, "u", {Insert(*table_, 1, "0")}).status.ok());
  std::vector<std::thread> threads;
  for (int t = 0; t < 4; ++t) {
    threads.emplace_back([&] {
      for (int i = 0; i < 250; ++i) {
        const auto o = Execute(
            table_, "u", {Mutate(1, MakeMutation([this](const RowView* current, std::string* row) {
                                   const int n = std::stoi(TextOf(current->bytes()));
                                   *row = RowOf(*table_, 1, std::to_string(n + 1));
                                   return Result(Mutation::Action::kUpdate);
                                 }))});
        EXPECT_TRUE(o.status.ok());
      }
    });
  }
  for (std::thread& t : threads) t.join();
  EXPECT_EQ(TextOf(Stored(*table_, "u", 1)), "1000");
  EXPECT_EQ(Seqs(*table_, "u").size(), 1u);
}

}  // namespace
}  // namespace kalamdb::shard
