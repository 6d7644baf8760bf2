// The filter of a memtable hides no write.
#include <gtest/gtest.h>

#include <atomic>
#include <thread>

#include "librocksdb/filtered_memtable.h"
#include "storage/hot_store.h"
#include "temp_dir.h"

namespace kalamdb::storage {
namespace {

TEST(FilteredMemtable, AReaderFindsEachKeyAsSoonAsItIsWritten) {
  constexpr int kKeys = 3000;
  const TempDir dir;
  StoreOptions options;
  options.write_buffer_bytes[static_cast<int>(Family::kRows)] = 64 << 10;  // for several memtables
  const auto store = HotStore::Open(dir.path(), options).Take();
  std::atomic<int> written{0};
  std::jthread writer([&] {
    for (int i = 0; i < kKeys; ++i) {
      WriteBatch batch;
      batch.Put(Family::kRows, std::to_string(i), std::string(100, 'v'));
      EXPECT_TRUE(store->Write(batch, false).ok());
      written = i + 1;
    }
  });
  std::string row;
  for (int known = 0; known < kKeys;) {
    known = written;
    for (int i = std::max(0, known - 100); i < known; ++i)
      ASSERT_TRUE(*store->Get(Family::kRows, std::to_string(i), nullptr, &row)) << i;
  }
}

TEST(FilteredMemtable, ADeletionHidesTheRowOfAFile) {
  const TempDir dir;
  const auto store = HotStore::Open(dir.path(), {}).Take();
  WriteBatch rows, deletions;
  for (int i = 0; i < 200; ++i) {
    rows.Put(Family::kRows, std::to_string(i), "row");
    if (i % 2 == 0) deletions.Delete(Family::kRows, std::to_string(i));
  }
  ASSERT_TRUE(store->Write(rows, false).ok() && store->FlushMemtables().ok());
  ASSERT_TRUE(store->Write(deletions, false).ok());
  std::string row;
  for (int i = 0; i < 200; ++i)
    EXPECT_EQ(*store->Get(Family::kRows, std::to_string(i), nullptr, &row), i % 2 == 1) << i;
}

}  // namespace
}  // namespace kalamdb::storage
