// What a transaction sees, what it leaves for COMMIT, and who wins.
#include "shard/transaction.h"

#include "shard_fixture.h"

namespace kalamdb::shard {
namespace {

class TransactionTest : public ShardFixture {
 protected:
  void SetUp() override {
    ShardFixture::SetUp();
    table_ = Create("t");
  }
  std::unique_ptr<Transaction> Begin(uint64_t max_bytes = 1 << 20) {
    return std::make_unique<Transaction>(store_.get(), max_bytes, nullptr);
  }
  CommandOutcome Write(Transaction& t, std::vector<RowWrite> writes) {
    return t.Write(std::move(CommandOf(table_, "ann", std::move(writes)).rows));
  }
  CommandOutcome Commit(Transaction& t) {
    Command command;
    command = t.TakeWrites();
    return executor_->Execute(std::move(command));
  }
  // "v" of the row as `view` has it; "-": none.
  std::string Read(const storage::ReadView& view, int64_t id) {
    std::string row;
    const auto found = view.Get(storage::OwnerPrefix(table_->id, "ann") + KeyOf(id), &row, nullptr);
    EXPECT_TRUE(found.ok());
    return !*found || View(row).deleted() ? "-" : TextOf(row);
  }
  std::string Read(int64_t id) { return Read(storage::ReadView(store_.get()), id); }
  int64_t SeqOf(Transaction& t, int64_t id) {
    std::string row;
    EXPECT_TRUE(*t.view().Get(storage::OwnerPrefix(table_->id, "ann") + KeyOf(id), &row, nullptr));
    return View(row).seq();
  }

  TablePtr table_;
};

TEST_F(TransactionTest, SeesItsOwnWritesAndNobodyElseDoesUntilCommit) {
  const auto t = Begin();
  const CommandOutcome inserted = Write(*t, {Insert(*table_, 1, "a"), Insert(*table_, 2, "b")});
  ASSERT_TRUE(inserted.status.ok());
  EXPECT_EQ(inserted.inserted, 2u);
  EXPECT_EQ(TextOf(inserted.rows[1]), "b");
  ASSERT_TRUE(Write(*t, {Update(*table_, 1, "c", SeqOf(*t, 1))}).status.ok());
  EXPECT_EQ(Read(t->view(), 1), "c");
  EXPECT_EQ(Read(1), "-");
  const CommandOutcome committed = Commit(*t);
  ASSERT_TRUE(committed.status.ok()) << committed.status.message();
  EXPECT_EQ(committed.inserted, 2u);  // one write for each row
  EXPECT_EQ(Read(1), "c");
  EXPECT_EQ(Read(2), "b");
}

TEST_F(TransactionTest, AWritePaysForTheRowThatItReplaces) {
  const auto t = Begin();
  ASSERT_TRUE(Write(*t, {Insert(*table_, 1, std::string(10'000, 'a'))}).status.ok());
  WorkMeter work(nullptr, 1000, ErrorCode::kNeedsWorker);
  Command update = CommandOf(table_, "ann", {Update(*table_, 1, "b", SeqOf(*t, 1))});
  EXPECT_EQ(t->Write(std::move(update.rows), &work).status.code(), ErrorCode::kNeedsWorker);
  EXPECT_EQ(Read(t->view(), 1).size(), 10'000u);
}

TEST_F(TransactionTest, TheFirstCommitterWins) {
  ASSERT_TRUE(Execute(table_, "ann", {Insert(*table_, 1, "a")}).status.ok());
  const auto first = Begin(), second = Begin();
  for (Transaction* t : {first.get(), second.get()}) {
    ASSERT_TRUE(Write(*t, {Update(*table_, 1, t == first.get() ? "first" : "second", SeqOf(*t, 1)),
                           Insert(*table_, t == first.get() ? 2 : 3, "x")})
                    .status.ok());
  }
  ASSERT_TRUE(Commit(*first).status.ok());
  const Status refused = Commit(*second).status;
  EXPECT_EQ(refused.code(), ErrorCode::kConflict);
  EXPECT_EQ(refused.message(), "row '1' of default.t changed since the transaction began; retry");
  EXPECT_EQ(Read(1), "first");
  EXPECT_EQ(Read(3), "-");  // nothing of it is there
}

TEST_F(TransactionTest, AKeyThatSomebodyInsertedMeanwhileIsAViolation) {
  const auto t = Begin();
  ASSERT_TRUE(Write(*t, {Insert(*table_, 1, "mine")}).status.ok());
  EXPECT_EQ(Write(*t, {Insert(*table_, 1, "again")}).status.code(), ErrorCode::kAlreadyExists);
  ASSERT_TRUE(Execute(table_, "ann", {Insert(*table_, 1, "theirs")}).status.ok());
  EXPECT_EQ(Commit(*t).status.code(), ErrorCode::kAlreadyExists);
  EXPECT_EQ(Read(1), "theirs");
}

TEST_F(TransactionTest, DeletingAndInsertingAgainIsAnUpdate) {
  ASSERT_TRUE(Execute(table_, "ann", {Insert(*table_, 1, "a")}).status.ok());
  const auto t = Begin();
  ASSERT_TRUE(Write(*t, {Delete(1, SeqOf(*t, 1))}).status.ok());
  EXPECT_EQ(Read(t->view(), 1), "-");
  ASSERT_TRUE(Write(*t, {Insert(*table_, 1, "b")}).status.ok());
  ASSERT_TRUE(Write(*t, {Insert(*table_, 2, "gone")}).status.ok());
  ASSERT_TRUE(Write(*t, {Delete(2, SeqOf(*t, 2))}).status.ok());
  const CommandOutcome committed = Commit(*t);
  ASSERT_TRUE(committed.status.ok());
  EXPECT_EQ(committed.updated, 1u);
  EXPECT_EQ(committed.inserted + committed.deleted, 0u);
  EXPECT_EQ(Read(1), "b");
}

TEST_F(TransactionTest, AStatementIsWholeOrNothing) {
  const auto t = Begin(2000);
  ASSERT_TRUE(Write(*t, {Insert(*table_, 1, "a")}).status.ok());
  EXPECT_EQ(Write(*t, {Insert(*table_, 2, "b"), Insert(*table_, 1, "again")}).status.code(),
            ErrorCode::kAlreadyExists);
  EXPECT_EQ(Read(t->view(), 2), "-");
  EXPECT_EQ(Write(*t, {Insert(*table_, 3, std::string(3000, 'x'))}).status.code(),
            ErrorCode::kLimit);
  EXPECT_EQ(t->rows(), 1u);
}

TEST_F(TransactionTest, SavepointsTakeBackWhatCameLater) {
  const auto t = Begin();
  ASSERT_TRUE(Write(*t, {Insert(*table_, 1, "a")}).status.ok());
  EXPECT_TRUE(t->SetSavepoint("s").ok());
  ASSERT_TRUE(Write(*t, {Update(*table_, 1, "b", SeqOf(*t, 1))}).status.ok());
  EXPECT_TRUE(t->SetSavepoint("inner").ok());
  ASSERT_TRUE(Write(*t, {Insert(*table_, 2, "c")}).status.ok());
  ASSERT_TRUE(t->RollbackTo("s").ok());
  EXPECT_EQ(t->RollbackTo("inner").code(), ErrorCode::kNotFound);
  EXPECT_EQ(Read(t->view(), 1), "a");
  EXPECT_EQ(Read(t->view(), 2), "-");
  ASSERT_TRUE(Write(*t, {Update(*table_, 1, "d", SeqOf(*t, 1))}).status.ok());
  ASSERT_TRUE(t->RollbackTo("s").ok());  // it is still there
  ASSERT_TRUE(t->ReleaseSavepoint("s").ok());
  EXPECT_EQ(t->RollbackTo("s").code(), ErrorCode::kNotFound);
  ASSERT_TRUE(Commit(*t).status.ok());
  EXPECT_EQ(Read(1), "a");
}

TEST_F(TransactionTest, VersionsOfItsOwnAreNeverAboveThoseToCome) {
  ASSERT_TRUE(Execute(table_, "ann", {Insert(*table_, 1, "a")}).status.ok());
  const auto t = Begin();
  int64_t seen = 0;
  for (int64_t id = 2; id < 50; ++id) {
    const CommandOutcome outcome = Write(*t, {Insert(*table_, id, "x")});
    EXPECT_GT(outcome.last_seq, seen);
    seen = outcome.last_seq;
  }
  EXPECT_GE(Commit(*t).last_seq, seen);
}

}  // namespace
}  // namespace kalamdb::shard
