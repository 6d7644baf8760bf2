// Which look-ups read the Bloom filter of the last level.
#include <gtest/gtest.h>
#include <rocksdb/perf_context.h>

#include "storage/hot_store.h"
#include "temp_dir.h"

namespace kalamdb::storage {
namespace {

class LastLevelFilter : public ::testing::Test {
 protected:
  static constexpr int kKeys = 1000;

  // Writes the even keys, and moves them to the last level.
  void SetUp() override {
    WriteBatch batch;
    for (int i = 0; i < kKeys; i += 2) batch.Put(Family::kRows, KeyOf(i), "row");
    ASSERT_TRUE(store_->Write(batch, false).ok());
    ReclaimRequest all;
    all.ranges = {{Family::kRows, KeyOf(0), KeyOf(kKeys)}};
    all.thorough = true;
    ASSERT_TRUE(store_->Reclaim(all).ok());
    (void)FiltersAsked(1, kKeys);  // forgets the look-ups of earlier tests
  }

  static std::string KeyOf(int i) { return fmt::format("{:05}", i); }

  // Looks up every `step`th key from `first` on.
  uint64_t FiltersAsked(int first, int step) {
    rocksdb::PerfContext& counts = *rocksdb::get_perf_context();
    counts.Reset();
    std::string row;
    for (int i = first; i < kKeys - 1; i += step) {
      EXPECT_EQ(*store_->Get(Family::kRows, KeyOf(i), nullptr, &row), i % 2 == 0) << i;
    }
    return counts.bloom_sst_hit_count + counts.bloom_sst_miss_count;
  }

  const TempDir dir_;
  const std::unique_ptr<HotStore> store_ = HotStore::Open(dir_.path(), {}).Take();
};

TEST_F(LastLevelFilter, IsSkippedWhileKeysAreFound) { EXPECT_EQ(FiltersAsked(0, 2), 4U); }

TEST_F(LastLevelFilter, IsAskedAgainAfterOneMissingKey) {
  (void)FiltersAsked(0, 2);
  EXPECT_EQ(FiltersAsked(1, 2), kKeys / 2 - 2U);
}

TEST_F(LastLevelFilter, IsAskedWhileHitsAndMissesAlternate) {
  EXPECT_EQ(FiltersAsked(0, 1), kKeys - 1U);
}

TEST_F(LastLevelFilter, NewerVersionsInUpperLevelsStillWin) {
  WriteBatch batch;
  batch.Put(Family::kRows, KeyOf(500), "newer");
  batch.Delete(Family::kRows, KeyOf(502));
  (void)FiltersAsked(0, 2);
  ASSERT_TRUE(store_->Write(batch, false).ok() && store_->FlushMemtables().ok());
  std::string row;
  EXPECT_TRUE(*store_->Get(Family::kRows, KeyOf(500), nullptr, &row));
  EXPECT_EQ(row, "newer");
  EXPECT_FALSE(*store_->Get(Family::kRows, KeyOf(502), nullptr, &row));
}

}  // namespace
}  // namespace kalamdb::storage
