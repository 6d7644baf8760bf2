// Inserts that skip their look-up, and the duplicates that they must still find.
#include "shard/key_ceiling.h"

#include "shard_fixture.h"

namespace kalamdb::shard {
namespace {

constexpr int64_t kMany = 2 * KeyCeiling::kMissesPerSeek;

class Ceiling : public ShardFixture {
 protected:
  void SetUp() override {
    Open();
    table_ = Create("t");
  }
  void TearDown() override {
    table_.reset();
    Close();
  }
  std::vector<RowWrite> Rows(int64_t first, int64_t count) {
    std::vector<RowWrite> rows;
    for (int64_t id = first; id < first + count; ++id) rows.push_back(Insert(*table_, id, "a"));
    return rows;
  }
  ErrorCode Add(const std::string& owner, int64_t first, int64_t count = 1) {
    return Execute(table_, owner, Rows(first, count)).status.code();
  }
  TablePtr table_;
};

TEST_F(Ceiling, IsFoundOnlyBehindTheLastRowOfAScope) {
  ASSERT_EQ(Add("u", 10), ErrorCode::kOk);
  const std::string scope = storage::OwnerPrefix(table_->id, "u");
  KeyCeiling ceiling;
  for (int i = 0; i < kMany; ++i) ceiling.NoteMiss(*store_, scope, scope + KeyOf(9));
  EXPECT_TRUE(ceiling.MayHold(scope + KeyOf(12)));
  for (int i = 0; i < kMany; ++i) ceiling.NoteMiss(*store_, scope, scope + KeyOf(11));
  EXPECT_FALSE(ceiling.MayHold(scope + KeyOf(12)));
  EXPECT_TRUE(ceiling.MayHold(scope + KeyOf(10)));
  EXPECT_TRUE(ceiling.MayHold(storage::OwnerPrefix(table_->id, "v") + KeyOf(12)));
}

TEST_F(Ceiling, EveryEarlierKeyIsADuplicate) {
  ASSERT_EQ(Add("v", 5 * kMany), ErrorCode::kOk);
  ASSERT_EQ(Add("u", 0, kMany), ErrorCode::kOk);
  ASSERT_EQ(Add("u", kMany, 3), ErrorCode::kOk);
  for (int64_t id = 0; id < kMany + 3; ++id) ASSERT_EQ(Add("u", id), ErrorCode::kAlreadyExists);
  EXPECT_EQ(Add("v", 5 * kMany), ErrorCode::kAlreadyExists);
}

TEST_F(Ceiling, AHighKeyOfTheBatchThatFindsItCounts) {
  std::vector<RowWrite> rows = Rows(0, kMany);
  rows.insert(rows.begin(), Insert(*table_, 5 * kMany, "a"));
  ASSERT_TRUE(Execute(table_, "u", std::move(rows)).status.ok());
  EXPECT_EQ(Add("u", 5 * kMany), ErrorCode::kAlreadyExists);
}

TEST_F(Ceiling, AKeyAboveItMayNotComeTwiceInOneBatch) {
  ASSERT_EQ(Add("u", 0, kMany), ErrorCode::kOk);
  HeldExecutor held(executor_.get());
  Submitted first = Submit(table_, "u", Rows(kMany, 1));
  Submitted second = Submit(table_, "u", Rows(kMany, 1));
  held.Release();
  EXPECT_TRUE(first.Wait().status.ok());
  EXPECT_EQ(second.Wait().status.code(), ErrorCode::kAlreadyExists);
}

}  // namespace
}  // namespace kalamdb::shard
