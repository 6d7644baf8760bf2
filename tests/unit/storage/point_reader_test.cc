// Look-ups that the point reader serves give what RocksDB would give.
#include "librocksdb/point_reader.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <map>
#include <random>

#include "../base/sized.h"
#include "storage/hot_store.h"
#include "temp_dir.h"

namespace kalamdb::storage {
namespace {

class PointReaderTest : public ::testing::Test {
 protected:
  void SetUp() override { Open(); }
  void Open() {
    store_.reset();
    store_ = HotStore::Open(dir_.path(), options_).Take();
  }
  static std::string KeyOf(size_t i) { return fmt::format("owner-{:03}/{:07}", i / 500, i); }
  static std::string RowOf(size_t i) { return fmt::format("{:*>{}}", i, 40 + i % 90); }

  void Write(const WriteBatch& batch) { ASSERT_TRUE(store_->Write(batch, false).ok()); }
  void Flush() { ASSERT_TRUE(store_->FlushMemtables().ok()); }
  // Makes one file with every `step`th key.
  void WriteFile(size_t keys, size_t step = 1) {
    WriteBatch batch;
    for (size_t i = 0; i < keys; i += step) batch.Put(Family::kRows, KeyOf(i), RowOf(i));
    Write(batch);
    Flush();
  }
  std::string Read(std::string_view key, const Snapshot* snapshot = nullptr) {
    std::string value;
    const Result<bool> found = store_->Get(Family::kRows, key, snapshot, &value, Keep::kYes);
    if (!found.ok()) return found.code() == ErrorCode::kCorruption ? "corrupt" : "error";
    return *found ? value : "none";
  }
  uint64_t Figure(std::string_view name) const {
    const auto stats = store_->Stats();
    return std::ranges::find(stats, name, [](auto& figure) { return figure.first; })->second;
  }
  uint64_t Hits() const { return Figure("point_reader_hits"); }

  const TempDir dir_;
  StoreOptions options_;
  std::unique_ptr<HotStore> store_;
};

// It fails when RocksDB begins to write files in another form.
TEST_F(PointReaderTest, FindsEveryRowOfAFile) {
  constexpr size_t kRows = 25'000;  // their index has several partitions
  WriteFile(kRows);
  for (size_t i = 0; i < kRows; ++i) ASSERT_EQ(Read(KeyOf(i)), RowOf(i));
  EXPECT_EQ(Hits(), kRows);
  EXPECT_GT(Figure("point_reader_bytes"), 4096U);
  store_->ClearKeyCache();
  EXPECT_EQ(Figure("point_reader_bytes"), 0U);
}

TEST_F(PointReaderTest, FindsRowsThatDoNotCompress) {
  std::mt19937_64 random(1);
  std::vector<std::string> rows(200, std::string(1000, '\0'));
  WriteBatch batch;
  for (size_t i = 0; i < rows.size(); ++i) {
    for (char& c : rows[i]) c = static_cast<char>(random());
    batch.Put(Family::kRows, KeyOf(i), rows[i]);
  }
  Write(batch);
  Flush();
  for (size_t i = 0; i < rows.size(); ++i) ASSERT_EQ(Read(KeyOf(i)), rows[i]);
  EXPECT_EQ(Hits(), rows.size());
}

TEST_F(PointReaderTest, LeavesAFileAloneWhileItLacksMostKeysAndReturnsToIt) {
  constexpr size_t kKeys = 4000;
  WriteFile(kKeys, 2);
  for (size_t i = 0; i < kKeys; ++i) {
    if (i % 2 == 1 || i % 8 == 0) (void)Read(KeyOf(i));
  }
  const uint64_t before = Hits();
  EXPECT_LT(before, kKeys / 8 / 4);
  store_->ClearKeyCache();
  for (size_t i = 0; i < kKeys; i += 2) ASSERT_EQ(Read(KeyOf(i)), RowOf(i));
  EXPECT_GT(Hits() - before, kKeys / 2 * 9 / 10);
}

TEST_F(PointReaderTest, ARangeThatTheSameFileDeletesStaysDeleted) {
  WriteBatch batch, deletion;
  for (size_t i = 0; i < 100; ++i) batch.Put(Family::kRows, KeyOf(i), RowOf(i));
  Write(batch);
  const SnapshotPtr before = store_->GetSnapshot();  // so that the flush keeps the rows
  deletion.DeleteRange(Family::kRows, KeyOf(0), KeyOf(50));
  Write(deletion);
  Flush();
  EXPECT_EQ(Read(KeyOf(7)), "none");
  EXPECT_EQ(Read(KeyOf(7), before.get()), RowOf(7));
}

TEST_F(PointReaderTest, EachSnapshotGetsItsVersionAlsoFromAnotherBlock) {
  for (const size_t bytes : {10U, 1500U}) {
    std::vector<SnapshotPtr> snapshots;
    for (char version = 'a'; version <= 'z'; ++version) {
      WriteBatch batch;
      batch.Put(Family::kRows, KeyOf(bytes), std::string(bytes, version));
      Write(batch);
      snapshots.push_back(store_->GetSnapshot());
    }
    Flush();
    for (size_t i = 0; i < snapshots.size(); ++i) {
      store_->ClearKeyCache();
      EXPECT_EQ(Read(KeyOf(bytes), snapshots[i].get()), std::string(bytes, 'a' + i));
    }
    EXPECT_EQ(Hits(), snapshots.size()) << "only the short versions lie in one block";
  }
}

TEST_F(PointReaderTest, ADamagedBlockIsAnError) {
  WriteFile(1000);
  store_.reset();
  for (const auto& entry : std::filesystem::directory_iterator(dir_.path())) {
    if (entry.path().extension() != ".sst") continue;
    std::fstream file(entry.path(), std::ios::in | std::ios::out | std::ios::binary);
    const std::string bytes(std::istreambuf_iterator<char>(file), {});
    // The first row's letters are not compressed, so only the checksum can tell.
    file.seekp(static_cast<std::streamoff>(bytes.find('*')));
    file << '+';
  }
  Open();
  EXPECT_EQ(Read(KeyOf(999)), RowOf(999));
  EXPECT_EQ(Hits(), 1U);
  EXPECT_EQ(Read(KeyOf(0)), "corrupt");
}

TEST_F(PointReaderTest, IndexesStayWithinAQuarterOfTheKeyCache) {
  options_.key_cache_bytes = 512 << 10;
  Open();
  constexpr size_t kRows = 6000;
  // Neighbours differ only at their ends, so an index has the whole key of many blocks.
  const auto key = [](size_t i) { return std::string(900, 'k') + KeyOf(i); };
  for (size_t i = 0; i < kRows; i += 1000) {
    WriteBatch part;
    for (size_t k = i; k < i + 1000; ++k) part.Put(Family::kRows, key(k), std::string(1000, 'v'));
    Write(part);
    Flush();
  }
  uint64_t most = 0;
  for (size_t i = 0; i < kRows; i += 10) {
    ASSERT_EQ(Read(key(i)).size(), 1000U);
    most = std::max(most, Figure("point_reader_bytes"));
  }
  EXPECT_GT(most, 100U << 10);
  EXPECT_LE(most, 128U << 10);
}

TEST_F(PointReaderTest, ItAgreesWithAModelOverRandomWritesSnapshotsAndCompactions) {
  using Model = std::map<std::string, std::string>;
  constexpr size_t kKeys = 600;
  std::mt19937_64 random(7);
  Model now;
  std::deque<std::pair<SnapshotPtr, Model>> views;
  for (int round = 0; round < Sized(30, 300); ++round) {
    for (int step = 0; step < 3; ++step) {
      WriteBatch batch;
      for (size_t writes = random() % kKeys; writes > 0; --writes) {
        const std::string key = KeyOf(random() % kKeys);
        if (random() % 20 == 0) {
          batch.Delete(Family::kRows, key);
          now.erase(key);
        } else {
          const size_t bytes = random() % 200 == 0 ? random() % 20'000 : random() % 100;
          now[key] = fmt::format("{:.>{}}", random(), bytes + 1);
          batch.Put(Family::kRows, key, now[key]);
        }
      }
      if (random() % 12 == 0) {
        const size_t first = random() % kKeys;
        batch.DeleteRange(Family::kRows, KeyOf(first), KeyOf(first + 30));
        now.erase(now.lower_bound(KeyOf(first)), now.lower_bound(KeyOf(first + 30)));
      }
      Write(batch);
      if (random() % 3 == 0) views.emplace_back(store_->GetSnapshot(), now);
      if (random() % 2 == 0) Flush();
    }
    while (views.size() > random() % 4) views.pop_front();
    views.emplace_back(nullptr, now);
    for (const auto& [snapshot, model] : views) {
      store_->ClearKeyCache();
      for (size_t i = 0; i < kKeys; ++i) {
        const auto row = model.find(KeyOf(i));
        ASSERT_EQ(Read(KeyOf(i), snapshot.get()), row == model.end() ? "none" : row->second)
            << "round " << round << ", key " << i;
      }
    }
    views.pop_back();
  }
  EXPECT_GT(Hits(), 1000U);
}

}  // namespace
}  // namespace kalamdb::storage
