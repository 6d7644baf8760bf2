#include "shard/row_numbers.h"

#include <gtest/gtest.h>

#include "../storage/temp_dir.h"

namespace kalamdb::shard {
namespace {

class RowNumbersTest : public ::testing::Test {
 protected:
  static constexpr catalog::PostingSides kNew{false, true}, kKept{true, true}, kGone{true, false};

  // -1: it has no number.
  int64_t Change(std::string_view key, catalog::PostingSides sides,
                 std::string_view owner = "ann") {
    const std::string number =
        numbers_.Change(storage::IndexPrefix(1, 1, owner), key, sides, &writes_).Take();
    return number.empty() ? -1 : static_cast<int64_t>(LoadBigEndian64(number.data()));
  }
  void Commit() {
    ASSERT_TRUE(store_->Write(writes_, false).ok());
    writes_.Clear();
    overlay_.Clear();
    numbers_.Clear();
  }
  size_t StoredKeys() {
    size_t keys = 0;
    storage::Iterator it = store_->NewIterator(storage::Family::kPostings, "", "", nullptr);
    for (it.SeekToFirst(); it.Valid(); it.Next()) ++keys;
    return keys;
  }

  TempDir dir_;
  std::unique_ptr<storage::HotStore> store_ = storage::HotStore::Open(dir_.path(), {}).Take();
  BatchOverlay overlay_;
  storage::WriteBatch writes_;
  DecidedState state_{store_.get()};
  RowNumbers numbers_{&state_, &overlay_};
};

TEST_F(RowNumbersTest, RowsKeepTheirNumbersAndEachOwnerCounts) {
  EXPECT_EQ(Change("b", kNew), 0);
  EXPECT_EQ(Change("a", kNew), 1);
  EXPECT_EQ(Change("b", kKept), 0);
  Commit();
  EXPECT_EQ(Change("a", kKept), 1);
  EXPECT_EQ(Change("c", kKept), 2);  // as in an index that is being built
  EXPECT_EQ(Change("a", kNew, "ben"), 0);
}

TEST_F(RowNumbersTest, RowsThatGoLeaveNothingButTheCounter) {
  Change("a", kNew);
  Commit();
  EXPECT_EQ(StoredKeys(), 3U);
  EXPECT_EQ(Change("a", kGone), 0);
  EXPECT_EQ(Change("a", kGone), -1);
  EXPECT_EQ(Change("a", kKept), 1);
  EXPECT_EQ(Change("a", kGone), 1);
  Commit();
  EXPECT_EQ(StoredKeys(), 1U);
}

TEST_F(RowNumbersTest, ACommandThatIsTakenBackUsesNoNumber) {
  Change("a", kNew);
  const size_t versions = overlay_.size(), bytes = writes_.bytes();
  Change("b", kNew);
  Change("a", kGone);
  overlay_.Rollback(versions);
  writes_.Rollback(bytes);
  EXPECT_EQ(Change("c", kNew), 1);
  EXPECT_EQ(Change("a", kKept), 0);
}

}  // namespace
}  // namespace kalamdb::shard
