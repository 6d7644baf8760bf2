#include "storage/key_cache.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <map>
#include <random>
#include <thread>
#include <vector>

#include "storage/hot_store.h"
#include "temp_dir.h"
#include "unsynced_env.h"

namespace kalamdb::storage {
namespace {

std::string CachedKey(TableId table, uint64_t number) {
  return TablePrefix(table) + std::to_string(number);
}

std::string Cached(KeyCache* cache, std::string_view key, uint64_t moment) {
  std::string value;
  return cache->Find(Family::kRows, key, moment, &value) ? value : "none";
}

TEST(KeyCache, AReaderSeesAValueOnlyAfterItsBatchHasEnded) {
  KeyCache cache(1 << 20);
  cache.Add(Family::kRows, "k", 0, "old");
  EXPECT_EQ(Cached(&cache, "k", 0), "old");
  WriteBatch batch;
  batch.Put(Family::kRows, "k", "new");
  cache.BeginBatch(1, batch);
  EXPECT_EQ(Cached(&cache, "k", 0), "none");
  EXPECT_EQ(Cached(&cache, "k", 1), "new");
}

TEST(KeyCache, AValueThatABatchHasOvertakenIsNotAdded) {
  for (const bool empty : {true, false}) {
    for (const bool range : {true, false}) {
      KeyCache cache(1 << 20);
      if (!empty) cache.Add(Family::kRows, "other", 0, "x");
      WriteBatch batch;
      range ? batch.DeleteRange(Family::kRows, "a", "z") : batch.Put(Family::kRows, "k", "new");
      cache.BeginBatch(1, batch);
      cache.Add(Family::kRows, "k", 0, "old");
      EXPECT_EQ(Cached(&cache, "k", 1), "none");
    }
  }
}

TEST(KeyCache, ADroppedTableTakesOnlyItsOwnEntriesAlong) {
  KeyCache cache(1 << 20);
  for (const TableId table : {1U, 2U}) cache.Add(Family::kRows, CachedKey(table, 7), 0, "row");
  WriteBatch batch;
  batch.Put(Family::kRows, CachedKey(1, 7), "new");
  batch.DeleteRange(Family::kRows, TablePrefix(1), PrefixEnd(TablePrefix(1)));
  cache.BeginBatch(1, batch);
  EXPECT_EQ(Cached(&cache, CachedKey(1, 7), 1), "none");
  EXPECT_EQ(Cached(&cache, CachedKey(2, 7), 1), "row");
}

TEST(KeyCache, ItStaysWithinItsCapacityAndKeepsTheNewestEntries) {
  constexpr size_t kCapacity = 1 << 20, kAdded = 50'000;
  for (const size_t bytes : {1U, 100U, 2000U}) {
    KeyCache cache(kCapacity);
    const std::string value(bytes, 'v');
    for (size_t i = 0; i < 2 * kAdded; ++i) {
      const std::string key = CachedKey(1, i / 2);  // each is read twice
      if (Cached(&cache, key, 0) == "none") cache.Add(Family::kRows, key, 0, value);
    }
    EXPECT_LE(cache.stats().bytes, kCapacity);
    EXPECT_GT(cache.stats().bytes, kCapacity / 2);
    EXPECT_EQ(Cached(&cache, CachedKey(1, 0), 0), "none");
    EXPECT_EQ(Cached(&cache, CachedKey(1, kAdded - 1), 0), value);
    cache.Clear();
    EXPECT_EQ(cache.stats().bytes, 0U);
  }
}

TEST(KeyCache, KeysThatAreReadOncePushNothingOutOfAFullCache) {
  KeyCache cache(1 << 20);
  for (size_t i = 0; i < 50'000; ++i) cache.Add(Family::kRows, CachedKey(1, i), 0, "row");
  EXPECT_EQ(Cached(&cache, CachedKey(1, 1000), 0), "row");
  EXPECT_EQ(Cached(&cache, CachedKey(1, 49'999), 0), "none");
  cache.Add(Family::kRows, CachedKey(1, 49'999), 0, "row");
  EXPECT_EQ(Cached(&cache, CachedKey(1, 49'999), 0), "row");
}

TEST(KeyCache, AFewKeysThatKeepChangingTakeLittleMemory) {
  KeyCache cache(32 << 20);
  for (uint64_t i = 1; i <= 50'000; ++i) {
    WriteBatch batch;
    batch.Delete(Family::kRows, CachedKey(1, i % 100));
    cache.BeginBatch(i, batch);
    cache.Add(Family::kRows, CachedKey(1, i % 100), i, std::string(100, 'v'));
  }
  EXPECT_LT(cache.stats().bytes, 128U << 10);
}

TEST(KeyCache, WithoutCapacityItHoldsNothing) {
  KeyCache cache(0);
  cache.Add(Family::kRows, "k", 0, "v");
  EXPECT_EQ(Cached(&cache, "k", 0), "none");
}

class CachingStore : public ::testing::Test {
 protected:
  void SetUp() override {
    StoreOptions options;
    options.env = disk_.env.get();
    options.key_cache_bytes = 128 << 10;
    auto store = HotStore::Open(dir_.path() + "/rocksdb", options);
    ASSERT_TRUE(store.ok()) << store.status().message();
    store_ = store.Take();
  }
  std::string Get(std::string_view key, const Snapshot* snapshot = nullptr) {
    std::string value;
    const auto found = store_->Get(Family::kRows, key, snapshot, &value, Keep::kYes);
    return !found.ok() ? "error" : *found ? value : "none";
  }
  uint64_t Hits() {
    const auto stats = store_->Stats();
    return std::map<std::string, uint64_t>(stats.begin(), stats.end()).at("key_cache_hits");
  }

  TempDir dir_;
  UnsyncedEnv disk_;
  std::unique_ptr<HotStore> store_;
};

TEST_F(CachingStore, EverySnapshotReadsWhatWasThereAtItsMoment) {
  using Rows = std::map<std::string, std::string>;
  std::mt19937 random(1);
  const auto any_key = [&] {
    return CachedKey(static_cast<TableId>(random() % 3), random() % 150);
  };
  Rows rows;
  std::vector<std::pair<SnapshotPtr, Rows>> moments(4);
  for (int step = 0; step < 3000; ++step) {
    WriteBatch batch;
    for (size_t n = 1 + random() % 4; n > 0; --n) {
      const std::string key = any_key();
      if (random() % 300 == 0) {
        const std::string end = std::max(any_key(), key + "5");
        batch.DeleteRange(Family::kRows, key, end);
        rows.erase(rows.lower_bound(key), rows.lower_bound(end));
      } else if (random() % 8 == 0) {
        batch.Delete(Family::kRows, key);
        rows.erase(key);
      } else {
        rows[key] =
            std::to_string(step) + std::string(random() % 4 == 0 ? random() % 2500 : 9, '.');
        batch.Put(Family::kRows, key, rows[key]);
      }
    }
    ASSERT_TRUE(store_->Write(batch, false).ok());
    if (step % 20 == 0) moments[random() % moments.size()] = {store_->GetSnapshot(), rows};
    if (step % 700 == 0) store_->ClearKeyCache();
    for (int read = 0; read < 12; ++read) {
      const std::string key = any_key();
      const auto& [snapshot, then] = moments[random() % moments.size()];
      const bool newest = snapshot == nullptr || read % 2 == 0;
      const Rows& expected = newest ? rows : then;
      ASSERT_EQ(Get(key, newest ? nullptr : snapshot.get()),
                expected.contains(key) ? expected.at(key) : "none")
          << step;
    }
  }
  EXPECT_GT(Hits(), 3000U);
}

TEST_F(CachingStore, ReadersBesideAWriterNeverGoBackOrSeeHalfABatch) {
  std::atomic<int> written{0};
  std::atomic<bool> done{false};
  const auto write = [&](int n) {
    WriteBatch batch;
    if (n % 3 == 0) batch.Delete(Family::kRows, "a");  // so that readers add it again
    for (const char* key : {"a", "b"}) batch.Put(Family::kRows, key, std::to_string(n));
    EXPECT_TRUE(store_->Write(batch, false).ok());
    written = n;
  };
  const auto read = [&] {
    for (int seen = 0, round = 0; !done && !HasFailure(); ++round) {
      const int least = std::max(seen, written.load());
      seen = std::stoi(Get(round % 2 == 0 ? "a" : "b"));
      EXPECT_GE(seen, least);
      const SnapshotPtr snapshot = store_->GetSnapshot();
      EXPECT_EQ(Get("a", snapshot.get()), Get("b", snapshot.get()));
      if (round % 64 == 0) store_->ClearKeyCache();
    }
  };
  write(0);
  std::thread first(read), second(read);
  for (int n = 1; n <= 5000; ++n) write(n);
  done = true;
  first.join();
  second.join();
}

TEST_F(CachingStore, AWriteThatFailedIsNotRead) {
  WriteBatch first, second;
  first.Put(Family::kRows, "k", "1");
  second.Put(Family::kRows, "k", "2");
  ASSERT_TRUE(store_->Write(first, true).ok());
  EXPECT_EQ(Get("k"), "1");
  disk_.fs->SetFull(true);
  EXPECT_EQ(store_->Write(second, true).code(), ErrorCode::kOutcomeUnknown);
  EXPECT_EQ(Get("k"), "1");
  disk_.fs->SetFull(false);
}

}  // namespace
}  // namespace kalamdb::storage
