// Whose transactions are open, and when they end by themselves.
#include "engine/transactions.h"

#include <gtest/gtest.h>

#include "../storage/temp_dir.h"

namespace kalamdb::engine {
namespace {

class TransactionBookTest : public ::testing::Test {
 protected:
  TransactionBookTest() {
    storage::StoreOptions options;
    options.sync_writes = false;
    store_ = storage::HotStore::Open(dir_.path() + "/rocksdb", options).Take();
    config_.transaction_timeout_secs = 10;
    TransactionDeps deps;
    deps.config = &config_;
    deps.clock = &clock_;
    deps.store = store_.get();
    deps.ids = &ids_;
    deps.memory = &memory_;
    deps.expire_by = [this](int64_t unix_millis) { expire_by_ = unix_millis; };
    book_ = std::make_unique<TransactionBook>(deps);
  }
  // Begun in a request that is over.
  std::string Lasting(const std::string& owner) {
    const TransactionPtr t = book_->Begin(owner, Role::kUser, true).Take();
    book_->Leave(t);
    return t->id;
  }
  size_t Open() { return book_->List().size(); }

  TempDir dir_;
  ManualClock clock_{1'750'000'000'000'000};
  IdSource ids_{&clock_, 1, 0, nullptr};
  ServerConfig config_;
  MemoryBudget memory_{96 << 20};
  std::unique_ptr<storage::HotStore> store_;
  int64_t expire_by_ = 0;
  std::unique_ptr<TransactionBook> book_;
};

TEST_F(TransactionBookTest, OneRequestOfItsOwnerHasIt) {
  const std::string id = Lasting("ann");
  EXPECT_EQ(book_->Take(id, "bob", Role::kUser).code(), ErrorCode::kNotFound);
  const TransactionPtr t = book_->Take(id, "ann", Role::kUser).Take();
  EXPECT_EQ(book_->Take(id, "ann", Role::kUser).code(), ErrorCode::kConflict);
  book_->Leave(t);
  EXPECT_TRUE(book_->Take(id, "ann", Role::kUser).ok());
}

TEST_F(TransactionBookTest, WhatIsLeftAloneIsRolledBackAndItsOwnerToldForAWhile) {
  const std::string id = Lasting("ann");
  EXPECT_EQ(expire_by_, clock_.WallMillis() + 10'000);
  clock_.Advance(9'000'000);
  EXPECT_EQ(book_->ExpireIdle().transactions, 0u);
  clock_.Advance(2'000'000);
  const TransactionBook::Expired expired = book_->ExpireIdle();
  EXPECT_EQ(expired.transactions, 1u);
  EXPECT_GT(expired.next_millis, clock_.WallMillis());
  const TransactionPtr t = book_->Take(id, "ann", Role::kUser).Take();
  EXPECT_EQ(t->work, nullptr);
  EXPECT_EQ(t->end, OpenTransaction::End::kTimedOut);
  book_->Leave(t);
  clock_.Advance(21'000'000);
  EXPECT_EQ(book_->ExpireIdle().transactions, 0u);
  EXPECT_EQ(Open(), 0u);
}

TEST_F(TransactionBookTest, OneThatARequestHasIsNeitherTimedOutNorFreedUnderIt) {
  const TransactionPtr t = book_->Begin("ann", Role::kUser, true).Take();
  clock_.Advance(100'000'000);
  EXPECT_EQ(book_->ExpireIdle().transactions, 0u);
  EXPECT_EQ(book_->Kill(t->id, "bob", false).code(), ErrorCode::kNotFound);
  EXPECT_TRUE(book_->Kill(t->id, "bob", true).ok());
  EXPECT_NE(t->work, nullptr);
  book_->Leave(t);
  EXPECT_EQ(t->work, nullptr);
}

TEST_F(TransactionBookTest, WhoHasAnotherRoleNowDoesNotGoOn) {
  const std::string id = Lasting("ann");
  EXPECT_EQ(book_->Take(id, "ann", Role::kService).Take()->end, OpenTransaction::End::kKilled);
}

TEST_F(TransactionBookTest, LostRightsAbortAtOnceAndTheRowsAreFreedInTheBackground) {
  const TransactionPtr idle = book_->Begin("ann", Role::kUser, true).Take();
  book_->Leave(idle);
  const std::string asked = Lasting("ann"), bobs = Lasting("bob");
  book_->AbortAllOf("ann");
  EXPECT_EQ(idle->end, OpenTransaction::End::kKilled);
  EXPECT_NE(idle->work, nullptr);
  EXPECT_EQ(book_->Take(asked, "ann", Role::kUser).Take()->work, nullptr);
  EXPECT_EQ(expire_by_, clock_.WallMillis());
  book_->ExpireIdle();
  EXPECT_EQ(idle->work, nullptr);
  EXPECT_NE(book_->Take(bobs, "bob", Role::kUser).Take()->work, nullptr);
}

TEST_F(TransactionBookTest, HoweverOftenItIsUsedItEndsSomeDay) {
  const std::string id = Lasting("ann");
  for (int i = 0; i < 12; ++i) {
    const TransactionPtr t = book_->Take(id, "ann", Role::kUser).Take();
    ASSERT_EQ(t->end, OpenTransaction::End::kNone) << i;
    book_->Leave(t);
    clock_.Advance(9'900'000);
    book_->ExpireIdle();
  }
  clock_.Advance(2'000'000);
  EXPECT_EQ(book_->Take(id, "ann", Role::kUser).Take()->end, OpenTransaction::End::kTimedOut);
}

TEST_F(TransactionBookTest, WhatIsOpenLeavesMemoryToStatements) {
  const TransactionPtr one = book_->Begin("ann", Role::kUser, true).Take();
  const TransactionPtr two = book_->Begin("ann", Role::kUser, true).Take();
  const TransactionPtr bobs = book_->Begin("bob", Role::kUser, true).Take();
  const TransactionPtr toms = book_->Begin("tom", Role::kUser, true).Take();
  EXPECT_TRUE(one->memory->Take(20 << 20));
  EXPECT_FALSE(two->memory->Take(8 << 20));
  EXPECT_TRUE(bobs->memory->Take(24 << 20));
  EXPECT_TRUE(memory_.Take(48 << 20));
  EXPECT_FALSE(toms->memory->Take(8 << 20)) << "statements at work come first";
  memory_.Give(48 << 20);
  bobs->memory->Give(24 << 20);
  EXPECT_TRUE(toms->memory->Take(8 << 20));
}

TEST_F(TransactionBookTest, AnAccountHasSoManyAndNoMore) {
  for (size_t i = 0; i < TransactionBook::kMaxOfAccount; ++i) Lasting("ann");
  EXPECT_EQ(book_->Begin("ann", Role::kUser, true).code(), ErrorCode::kTooMany);
  EXPECT_TRUE(book_->Begin("ann", Role::kUser, false).ok());
  EXPECT_TRUE(book_->Begin("bob", Role::kUser, true).ok());
}

TEST_F(TransactionBookTest, OrdinaryAccountsLeavePlacesToServices) {
  constexpr size_t kTheirs = TransactionBook::kMaxLasting - TransactionBook::kMaxOfService;
  for (size_t i = 0; i < kTheirs; ++i) Lasting(std::to_string(i));
  EXPECT_EQ(book_->Begin("ann", Role::kUser, true).code(), ErrorCode::kTooMany);
  EXPECT_TRUE(book_->Begin("shop", Role::kService, true).ok());
}

}  // namespace
}  // namespace kalamdb::engine
