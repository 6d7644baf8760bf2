#include "storage/hot_store.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <iterator>
#include <map>
#include <random>

#include "storage/block.h"
#include "temp_dir.h"
#include "unsynced_env.h"

namespace kalamdb::storage {
namespace {

class HotStoreTest : public ::testing::Test {
 protected:
  void SetUp() override { Open(); }
  void Open() {
    store_.reset();
    auto store = HotStore::Open(dir_.path() + "/rocksdb", options_);
    ASSERT_TRUE(store.ok()) << store.status().message();
    store_ = store.Take();
  }
  void Put(Family family, std::string_view key, std::string_view value, bool sync = true) {
    WriteBatch batch;
    batch.Put(family, key, value);
    ASSERT_TRUE(store_->Write(batch, sync).ok());
  }
  std::string Get(Family family, std::string_view key, const Snapshot* snapshot = nullptr) {
    std::string value;
    auto found = store_->Get(family, key, snapshot, &value);
    if (!found.ok()) return "error";
    return *found ? value : "none";
  }
  std::string Keys(std::string_view lower, std::string_view upper) {
    std::string keys;
    Iterator it = store_->NewIterator(Family::kRows, lower, upper, nullptr);
    for (it.SeekToFirst(); it.Valid(); it.Next()) keys += it.key();
    EXPECT_TRUE(it.status().ok());
    return keys;
  }

  TempDir dir_;
  StoreOptions options_;
  std::unique_ptr<HotStore> store_;
};

TEST_F(HotStoreTest, FamiliesDoNotShareKeys) {
  Put(Family::kMeta, "k", "meta");
  Put(Family::kRows, "k", "rows");
  EXPECT_EQ(Get(Family::kMeta, "k"), "meta");
  EXPECT_EQ(Get(Family::kRows, "k"), "rows");
  EXPECT_EQ(Get(Family::kSeqs, "k"), "none");
}

TEST_F(HotStoreTest, KeysInMemoryAreInBytewiseOrderAndTheNewestVersionCounts) {
  std::mt19937 random(1);
  std::map<std::string, std::string> expected;
  for (int i = 0; i < 3000; ++i) {
    // Keys of every length around a word, and around the longest that one byte can count.
    std::string key(i % 2 == 0 ? random() % 18 : 115 + random() % 8, '\0');
    for (size_t tail = random() % 4; tail > 0; --tail) key.push_back("\0\1\x80\xff"[random() % 4]);
    expected[key] = std::to_string(i);
    Put(Family::kRows, key, expected[key], /*sync=*/false);
  }
  Iterator it = store_->NewIterator(Family::kRows, "", "", nullptr);
  it.SeekToFirst();
  for (const auto& [key, value] : expected) {
    ASSERT_TRUE(it.Valid());
    ASSERT_EQ(it.key(), key);
    ASSERT_EQ(it.value(), value);
    ASSERT_EQ(Get(Family::kRows, key), value);
    it.Next();
  }
  EXPECT_FALSE(it.Valid());
}

TEST_F(HotStoreTest, WritesOfABatchTakeEffectInOrder) {
  WriteBatch batch;
  batch.Put(Family::kRows, "a", "1");
  batch.Delete(Family::kRows, "a");
  batch.Put(Family::kRows, "b", "1");
  batch.DeleteRange(Family::kRows, "a", "c");
  batch.Put(Family::kRows, "b", std::string("\0\xff", 2));
  ASSERT_TRUE(store_->Write(batch, true).ok());
  EXPECT_EQ(Get(Family::kRows, "a"), "none");
  EXPECT_EQ(Get(Family::kRows, "b"), std::string("\0\xff", 2));
}

TEST_F(HotStoreTest, ABatchIsReadBackFromItsBytesAndDamageIsSeen) {
  WriteBatch batch;
  batch.Put(Family::kRows, "key", "value");
  batch.DeleteRange(Family::kSeqs, "a", "b");
  const std::string data(batch.data());
  const auto parsed = WriteBatch::Parse(data);
  ASSERT_TRUE(parsed.ok());
  EXPECT_EQ(parsed->At(0).value, "value");
  EXPECT_EQ(parsed->At(parsed->After(0)).kind, WriteKind::kDeleteRange);
  EXPECT_FALSE(WriteBatch::Parse(data.substr(0, data.size() - 1)).ok());
  EXPECT_FALSE(WriteBatch::Parse("\xff" + data.substr(1)).ok());
}

TEST_F(HotStoreTest, ASnapshotSeesOneMomentOfAllFamilies) {
  Put(Family::kRows, "k", "old");
  const SnapshotPtr snapshot = store_->GetSnapshot();
  WriteBatch batch;
  batch.Put(Family::kRows, "k", "new");
  batch.Put(Family::kSeqs, "k", "new");
  ASSERT_TRUE(store_->Write(batch, true).ok());
  EXPECT_EQ(Get(Family::kRows, "k", snapshot.get()), "old");
  EXPECT_EQ(Get(Family::kSeqs, "k", snapshot.get()), "none");
  EXPECT_EQ(Get(Family::kRows, "k"), "new");
  Iterator it = store_->NewIterator(Family::kRows, "", "", snapshot.get());
  it.SeekToFirst();
  ASSERT_TRUE(it.Valid());
  EXPECT_EQ(it.value(), "old");
}

TEST_F(HotStoreTest, AnIteratorStaysWithinItsBounds) {
  for (const char* key : {"a", "b", "c", "d", "e"}) Put(Family::kRows, key, key);
  EXPECT_EQ(Keys("b", "d"), "bc");
  EXPECT_EQ(Keys("", ""), "abcde");
  EXPECT_EQ(Keys("c", ""), "cde");
  Iterator it = store_->NewIterator(Family::kRows, "b", "d", nullptr);
  it.SeekToLast();
  ASSERT_TRUE(it.Valid());
  EXPECT_EQ(it.key(), "c");
  it.Prev();
  EXPECT_EQ(it.key(), "b");
  it.Prev();
  EXPECT_FALSE(it.Valid());
  it.SeekForPrev("bb");
  ASSERT_TRUE(it.Valid());
  EXPECT_EQ(it.key(), "b");
  it.Seek("bb");
  ASSERT_TRUE(it.Valid());
  EXPECT_EQ(it.key(), "c");
  Iterator moved = std::move(it);
  moved.Next();
  EXPECT_FALSE(moved.Valid());
  EXPECT_TRUE(moved.status().ok());
}

TEST_F(HotStoreTest, DeleteRangeLeavesTheNeighbours) {
  for (const char* key : {"a", "b", "c", "d"}) Put(Family::kRows, key, key);
  WriteBatch batch;
  batch.DeleteRange(Family::kRows, "b", "d");
  ASSERT_TRUE(store_->Write(batch, true).ok());
  EXPECT_EQ(Keys("", ""), "ad");
  ASSERT_TRUE(store_->FlushMemtables().ok());
  EXPECT_EQ(Keys("", ""), "ad");
}

TEST_F(HotStoreTest, ASecondOpenIsUnavailable) {
  auto second = HotStore::Open(dir_.path() + "/rocksdb", options_);
  ASSERT_FALSE(second.ok());
  EXPECT_EQ(second.code(), ErrorCode::kUnavailable);
  EXPECT_NE(second.status().message().find("in use"), std::string_view::npos);
}

TEST_F(HotStoreTest, APathThatIsAFileIsAStorageError) {
  std::ofstream(dir_.path() + "/file") << "x";
  auto store = HotStore::Open(dir_.path() + "/file/store", options_);
  ASSERT_FALSE(store.ok());
  EXPECT_EQ(store.code(), ErrorCode::kStorage);
}

TEST_F(HotStoreTest, KeepsItsDataOverAReopen) {
  Put(Family::kRows, "flushed", "1");
  ASSERT_TRUE(store_->FlushMemtables().ok());
  Put(Family::kRows, "logged", "2");
  Open();
  EXPECT_EQ(Get(Family::kRows, "flushed"), "1");
  EXPECT_EQ(Get(Family::kRows, "logged"), "2");
}

TEST_F(HotStoreTest, FlushMemtablesGivesTheirMemoryBack) {
  const size_t empty = store_->MemtableBytes();
  WriteBatch batch;
  for (int i = 0; i < 5000; ++i) batch.Put(Family::kRows, fmt::format("{:08}", i), "some value");
  ASSERT_TRUE(store_->Write(batch, false).ok());
  const size_t full = store_->MemtableBytes();
  EXPECT_GT(full, empty + 5000 * 10);
  ASSERT_TRUE(store_->FlushMemtables().ok());
  EXPECT_LT(store_->MemtableBytes(), empty + (full - empty) / 4);
  EXPECT_EQ(Get(Family::kRows, "00004999"), "some value");
}

// Files of the store with `text` in them.
std::string FilesWith(const std::string& directory, const std::string& text) {
  std::string names;
  for (const auto& entry : std::filesystem::directory_iterator(directory)) {
    std::ifstream file(entry.path(), std::ios::binary);
    const std::string bytes{std::istreambuf_iterator<char>(file), {}};
    if (bytes.contains(text)) names += entry.path().filename().string() + " ";
  }
  return names;
}

TEST_F(HotStoreTest, DeletedKeysTakeNoDiskOnceNobodyReadsThem) {
  std::mt19937 random(1);
  for (const char* prefix : {"a", "b", "c"}) {
    for (int i = 0; i < 10; ++i) {
      std::string value(100'000, '\0');
      for (char& byte : value) byte = static_cast<char>(random());
      Put(Family::kRows, prefix + std::to_string(i), value, false);
    }
    ASSERT_TRUE(store_->FlushMemtables().ok());
  }
  SnapshotPtr reader = store_->GetSnapshot();
  WriteBatch deletion;
  deletion.DeleteRange(Family::kRows, "b", "c");
  ASSERT_TRUE(store_->Write(std::move(deletion), true).ok());
  ReclaimRequest request;
  request.ranges = {{Family::kRows, "b", "c"}};
  request.deleted_by = store_->LastWrite();
  request.closed = true;
  auto reclaimed = store_->Reclaim(request);
  ASSERT_TRUE(reclaimed.ok());
  EXPECT_TRUE(reclaimed->waits);
  EXPECT_EQ(Get(Family::kRows, "b5", reader.get()).size(), 100'000U);

  reader = store_->GetSnapshot();  // one that sees the deletion does not matter
  reclaimed = store_->Reclaim(request);
  ASSERT_TRUE(reclaimed.ok()) << reclaimed.status().message();
  EXPECT_FALSE(reclaimed->waits);
  EXPECT_GT(reclaimed->bytes, 900'000U);
  EXPECT_EQ(Keys("b", "c"), "");
  EXPECT_EQ(Keys("a8", "c1"), "a8a9c0");
  EXPECT_EQ(Get(Family::kRows, "c9", reader.get()).size(), 100'000U);
}

TEST_F(HotStoreTest, AThoroughReclaimLeavesNothingInAnyFile) {
  const std::string directory = dir_.path() + "/rocksdb";
  const std::string secret = "a-text-that-must-not-be-found";
  Put(Family::kRows, "a", "stays");
  Put(Family::kRows, "b", secret);
  ASSERT_TRUE(store_->FlushMemtables().ok());
  Put(Family::kRows, "b", secret + "-either");
  EXPECT_NE(FilesWith(directory, secret), "");
  WriteBatch deletion;
  deletion.Delete(Family::kRows, "b");
  ASSERT_TRUE(store_->Write(std::move(deletion), true).ok());
  ReclaimRequest request;
  request.ranges = {{Family::kRows, "b", "c"}};
  request.deleted_by = store_->LastWrite();
  request.thorough = true;
  const auto reclaimed = store_->Reclaim(request);
  ASSERT_TRUE(reclaimed.ok()) << reclaimed.status().message();
  EXPECT_FALSE(reclaimed->waits);
  EXPECT_EQ(FilesWith(directory, secret), "");
  Open();
  EXPECT_EQ(Keys("a", "z"), "a");
}

TEST_F(HotStoreTest, EarlyFlushesOfAscendingKeysDoNotPileUpFiles) {
  std::string keys;
  for (int i = 100; i < 160; ++i) {
    const std::string key = "k" + std::to_string(i);
    keys += key;
    Put(Family::kRows, key, "value", false);
    ReclaimRequest request;
    request.ranges = {{Family::kRows, key, key + "!"}};
    request.thorough = true;
    ASSERT_TRUE(store_->Reclaim(request).ok());
  }
  Open();
  const std::filesystem::directory_iterator files(dir_.path() + "/rocksdb");
  EXPECT_LT(std::count_if(begin(files), end(files),
                          [](const auto& file) { return file.path().extension() == ".sst"; }),
            24);
  EXPECT_EQ(Keys("a", "z"), keys);
}

TEST_F(HotStoreTest, AScanFailsAtAFileThatCannotBeReadWhereverItLies) {
  constexpr int kFiles = 4;
  for (int i = 0; i < kFiles; ++i) {
    const std::string key = std::to_string(i);
    Put(Family::kRows, key, "value");
    ReclaimRequest request;  // moves the file to the last level
    request.ranges = {{Family::kRows, key, key + "!"}};
    request.thorough = true;
    ASSERT_TRUE(store_->Reclaim(request).ok());
  }
  int failed_scans = 0;
  for (const auto& file : std::filesystem::directory_iterator(dir_.path() + "/rocksdb")) {
    if (file.path().extension() != ".sst") continue;
    const auto flip = [&] {
      std::fstream bytes(file.path(), std::ios::in | std::ios::out | std::ios::binary);
      const auto flipped = static_cast<char>(~bytes.get());
      bytes.seekp(0).put(flipped);
    };
    flip();
    for (const bool forward : {true, false}) {
      store_->ReleaseMemory();  // of cached blocks
      Iterator it = store_->NewIterator(Family::kRows, "", "", nullptr);
      int keys = 0;
      forward ? it.SeekToFirst() : it.SeekToLast();
      for (; it.Valid(); forward ? it.Next() : it.Prev()) ++keys;
      EXPECT_EQ(it.status().ok(), keys == kFiles) << file.path();
      failed_scans += it.status().ok() ? 0 : 1;
    }
    flip();
  }
  EXPECT_EQ(failed_scans, 2 * kFiles);
}

TEST_F(HotStoreTest, AScanOverADeletedRangeFailsAtANewFileThatCannotBeOpened) {
  const auto write_file = [&](Family family, const std::string& key) {
    Put(family, key, "value", false);
    ASSERT_TRUE(store_->FlushMemtables().ok());
  };
  for (const char* key : {"1", "2", "3"}) write_file(Family::kMeta, key);
  write_file(Family::kRows, "z");
  WriteBatch deletion;
  deletion.DeleteRange(Family::kRows, "y", "zz");
  ASSERT_TRUE(store_->Write(std::move(deletion), true).ok());
  ASSERT_TRUE(store_->FlushMemtables().ok());
  write_file(Family::kRows, "a-key-that-lives");
  options_.max_open_files = 20;  // RocksDB then opens only two files at its start, those of kMeta
  Open();
  for (const auto& file : std::filesystem::directory_iterator(dir_.path() + "/rocksdb")) {
    if (file.path().extension() != ".sst") continue;
    std::ifstream in(file.path(), std::ios::binary);
    const std::string bytes(std::istreambuf_iterator<char>(in), {});
    if (bytes.contains("a-key-that-lives")) std::filesystem::remove(file.path());
  }
  Iterator it = store_->NewIterator(Family::kRows, "", "", nullptr);
  it.SeekToLast();
  EXPECT_FALSE(it.Valid());
  EXPECT_FALSE(it.status().ok());
}

class BlockTest : public HotStoreTest, public testing::WithParamInterface<Family> {
 protected:
  void Amend(const std::string& key, uint16_t number, std::string_view value) {
    std::string member;
    AppendMember(&member, number, value);
    batch_.Amend(GetParam(), key, member);
  }
  void Write() {
    ASSERT_TRUE(store_->Write(WriteBatch::Parse(std::string(batch_.data())).Take(), false).ok());
    batch_.Clear();
  }
  void Compact() {
    Write();
    ReclaimRequest request;
    request.ranges = {{GetParam(), TablePrefix(0), TablePrefix(9)}};
    request.thorough = true;
    ASSERT_TRUE(store_->Reclaim(request).ok());
  }

  const std::string prefix_ = IndexPrefix(1, 1, "");
  WriteBatch batch_;
};

TEST_P(BlockTest, BlocksFollowAModelThroughFilesSnapshotsAndRestarts) {
  using Model = std::map<std::string, std::map<uint16_t, std::string>>;
  const auto expect = [this](const Model& model, const Snapshot* snapshot) {
    std::map<std::string, std::string> wanted, found;
    for (const auto& [key, members] : model) {
      for (const auto& [number, value] : members) AppendMember(&wanted[key], number, value);
    }
    Iterator it = store_->NewIterator(GetParam(), prefix_, PrefixEnd(prefix_), snapshot);
    for (it.SeekToFirst(); it.Valid(); it.Next()) {
      if (!it.value().empty()) found.emplace(it.key(), it.value());
    }
    ASSERT_TRUE(it.status().ok());
    ASSERT_EQ(found, wanted);
  };
  std::mt19937 chance(1);
  Model model, earlier;
  SnapshotPtr snapshot = store_->GetSnapshot();
  for (int round = 0; round < 60; ++round) {
    for (unsigned left = chance() % 80; left > 0; --left) {
      const std::string key = prefix_ + std::to_string(chance() % 12);
      const auto number = static_cast<uint16_t>(chance() % 4 * 200);
      const std::string value(chance() % 2 * (chance() % 200), static_cast<char>(chance()));
      Amend(key, number, value);
      model[key][number] = value;
      if (value.empty()) model[key].erase(number);
      if (chance() % 20 == 0) Write();
      if (chance() % 100 != 0) continue;
      batch_.DeleteRange(GetParam(), prefix_ + "3", prefix_ + "7");
      model.erase(model.lower_bound(prefix_ + "3"), model.lower_bound(prefix_ + "7"));
    }
    Write();
    ASSERT_TRUE(round % 2 != 0 || store_->FlushMemtables().ok());
    if (round % 7 == 0) Compact();
    expect(earlier, snapshot.get());
    if (round % 5 == 0) {
      snapshot.reset();
      if (round % 3 == 0) Open();
      snapshot = store_->GetSnapshot();
      earlier = model;
    }
    expect(model, nullptr);
  }
}

TEST_P(BlockTest, CompactionsDropEmptyBlocksAndNoOtherEmptyValue) {
  const std::string others[] = {IndexPrefix(1, 0, "") + "file", OwnerPrefix(1, "somebody") + "row"};
  for (const std::string& key : others) Put(GetParam(), key, "");
  Amend(prefix_ + "word", 7, "posting");
  Compact();
  Amend(prefix_ + "word", 7, "");
  Compact();
  Compact();
  EXPECT_EQ(Get(GetParam(), prefix_ + "word"), "none");
  for (const std::string& key : others) EXPECT_EQ(Get(GetParam(), key), "");
}

INSTANTIATE_TEST_SUITE_P(Families, BlockTest, testing::Values(Family::kSeqs, Family::kPostings));

TEST(Block, ADamagedPartIsNotJoined) {
  std::string block, joined;
  AppendMember(&block, 1, std::string(200, 'x'));
  for (const size_t size : {1U, 2U, 3U, 4U, 203U}) {
    const std::string_view parts[] = {block, std::string_view(block).substr(0, size)};
    EXPECT_FALSE(JoinBlocks(parts, true, &joined)) << size;
  }
}

TEST_F(HotStoreTest, StatsNameWhatItHolds) {
  Put(Family::kRows, "a", "1");
  ASSERT_TRUE(store_->FlushMemtables().ok());
  EXPECT_EQ(Get(Family::kRows, "a"), "1");
  std::map<std::string, uint64_t> stats;
  for (const auto& [name, value] : store_->Stats()) stats[name] = value;
  EXPECT_EQ(stats.at("rocksdb_block_cache_capacity_bytes"), options_.block_cache_bytes);
  EXPECT_GT(stats.at("rocksdb_block_cache_bytes"), 0u);
  EXPECT_GT(stats.at("rocksdb_live_file_bytes"), 0u);
  EXPECT_EQ(stats.at("rocksdb_row_keys"), 1u);
  EXPECT_EQ(stats.at("rocksdb_snapshots"), 0u);
  const SnapshotPtr snapshot = store_->GetSnapshot();
  for (const auto& [name, value] : store_->Stats()) stats[name] = value;
  EXPECT_EQ(stats.at("rocksdb_snapshots"), 1u);
}

// The judge itself: what it takes away must really be gone, or tests that build on it prove
// nothing.
class PowerLossTest : public HotStoreTest {
 protected:
  void SetUp() override {
    options_.env = unsynced_.env.get();
    Open();
  }
  void LosePower() {
    unsynced_.fs->Crash();
    store_.reset();
    unsynced_.fs->LosePower(nullptr);
    Open();
  }
  void TearDown() override { store_.reset(); }
  UnsyncedEnv unsynced_;
};

TEST_F(PowerLossTest, UnsyncedWritesAreLostAndSyncedOnesStay) {
  Put(Family::kRows, "synced", "1", true);
  Put(Family::kRows, "unsynced", "1", false);
  EXPECT_EQ(Get(Family::kRows, "unsynced"), "1");
  LosePower();
  EXPECT_EQ(Get(Family::kRows, "synced"), "1");
  EXPECT_EQ(Get(Family::kRows, "unsynced"), "none");
}

TEST_F(PowerLossTest, ASyncCarriesWhatWasWrittenBefore) {
  Put(Family::kRows, "unsynced", "1", false);
  ASSERT_TRUE(store_->FlushMemtables().ok());  // a new log begins
  Put(Family::kRows, "later", "1", false);
  Put(Family::kRows, "synced", "1", true);
  LosePower();
  EXPECT_EQ(Get(Family::kRows, "unsynced"), "1");
  EXPECT_EQ(Get(Family::kRows, "later"), "1");
  EXPECT_EQ(Get(Family::kRows, "synced"), "1");
}

TEST_F(PowerLossTest, AStoreThatDoesNotSyncSaysSo) {
  options_.sync_writes = false;
  Open();
  const uint64_t before = unsynced_.fs->syncs();
  Put(Family::kRows, "a", "1", true);
  EXPECT_EQ(unsynced_.fs->syncs(), before);
}

TEST_F(PowerLossTest, NobodyKnowsWhatBecameOfAFailedWrite) {
  unsynced_.fs->Crash();
  WriteBatch batch;
  batch.Put(Family::kRows, "a", "1");
  EXPECT_EQ(store_->Write(batch, true).code(), ErrorCode::kOutcomeUnknown);
}

}  // namespace
}  // namespace kalamdb::storage
