// What becomes of full memtables: writers wait for their files, and the files are merged.
#include <gtest/gtest.h>
#include <rocksdb/env.h>
#include <rocksdb/file_system.h>

#include <filesystem>
#include <future>
#include <random>

#include "storage/hot_store.h"
#include "temp_dir.h"

namespace kalamdb::storage {
namespace {

constexpr size_t kMemtableBytes = 64 << 10;

// Creates no table file while it is closed, and reports the free space that a test sets.
class GatedFiles final : public rocksdb::FileSystemWrapper {
 public:
  GatedFiles() : FileSystemWrapper(rocksdb::FileSystem::Default()) {}
  const char* Name() const override { return "GatedFiles"; }
  rocksdb::IOStatus NewWritableFile(const std::string& path, const rocksdb::FileOptions& options,
                                    std::unique_ptr<rocksdb::FSWritableFile>* result,
                                    rocksdb::IODebugContext* dbg) override {
    if (path.ends_with(".sst")) open_.wait(false);
    return target()->NewWritableFile(path, options, result, dbg);
  }
  rocksdb::IOStatus GetFreeSpace(const std::string&, const rocksdb::IOOptions&, uint64_t* bytes,
                                 rocksdb::IODebugContext*) override {
    *bytes = free_bytes;
    return {};
  }
  void Open() {
    open_ = true;
    open_.notify_all();
  }
  void Close() { open_ = false; }

  uint64_t free_bytes = UINT64_MAX;

 private:
  std::atomic<bool> open_{false};
};

class MemtableFiles : public ::testing::Test {
 protected:
  MemtableFiles() { Reopen(); }
  ~MemtableFiles() override { gate_->Open(); }

  void Reopen() {
    store_.reset();
    StoreOptions options;
    options.write_buffer_bytes[static_cast<int>(Family::kRows)] = kMemtableBytes;
    options.env = env_.get();
    store_ = HotStore::Open(dir_.path(), options).Take();
  }
  bool Put(int key, size_t bytes) {
    WriteBatch batch;
    batch.Put(Family::kRows, fmt::format("{:05}", key), std::string(bytes, 'v'));
    return store_->Write(batch, false).ok();
  }
  // Each has one row, which does not compress.
  void WriteFiles(int first, int count) {
    gate_->Open();
    std::mt19937_64 random(1);
    std::string row(60'000, '\0');
    for (char& c : row) c = static_cast<char>(random());
    for (int key = first; key < first + count; ++key) {
      WriteBatch batch;
      batch.Put(Family::kRows, fmt::format("{:05}", key), row);
      ASSERT_TRUE(store_->Write(batch, false).ok() && store_->FlushMemtables().ok());
    }
  }
  void MergeAll() {
    for (int merges = 0; store_->IsWorthMergingRowFiles(); ++merges) {
      ASSERT_LT(merges, 10) << "the same files are merged again and again";
      store_->MergeRowFiles(nullptr);
    }
  }
  [[nodiscard]] auto TableFiles() const {
    ReclaimRequest await_deletions;  // a thread of RocksDB deletes old files
    await_deletions.thorough = true;
    EXPECT_TRUE(store_->Reclaim(await_deletions).ok());
    return std::ranges::count(std::filesystem::directory_iterator(dir_.path()), ".sst",
                              [](const auto& entry) { return entry.path().extension(); });
  }

  const TempDir dir_;
  const std::shared_ptr<GatedFiles> gate_ = std::make_shared<GatedFiles>();
  const std::unique_ptr<rocksdb::Env> env_ = rocksdb::NewCompositeEnv(gate_);
  MemoryGuard guard_{1, [](bool) {}};  // any process has more than this budget
  std::unique_ptr<HotStore> store_;
};

TEST_F(MemtableFiles, WritesWaitForAFlushOnlyWhileMemoryIsShort) {
  store_->set_memory_guard(&guard_);
  // The second write leaves the full memtable behind.
  ASSERT_TRUE(Put(1, 2 * kMemtableBytes) && Put(2, 1) && Put(3, 1));
  ASSERT_NE(guard_.Check(0), MemoryGuard::Room::kPlenty);
  std::future<bool> slowed = std::async(std::launch::async, [this] { return Put(4, 1); });
  EXPECT_EQ(slowed.wait_for(std::chrono::milliseconds(200)), std::future_status::timeout);
  gate_->Open();
  EXPECT_TRUE(slowed.get());
}

TEST_F(MemtableFiles, AMergeWaitsForNoFlush) {
  WriteFiles(0, 40);
  gate_->Close();
  std::atomic<bool> stopped{false};
  for (const bool deletes : {true, false}) {
    WriteBatch batch;
    deletes ? batch.Delete(Family::kRows, "00003") : batch.Put(Family::kRows, "00003", "new");
    ASSERT_TRUE(store_->Write(batch, false).ok());
    auto merge = std::async(std::launch::async, [&] { store_->MergeRowFiles(&stopped); });
    const bool ended = merge.wait_for(std::chrono::seconds(20)) == std::future_status::ready;
    if (!ended) gate_->Open();
    ASSERT_TRUE(ended);
  }
}

TEST_F(MemtableFiles, NoMergeBeginsUntilADeletedRangeIsFlushed) {
  WriteFiles(0, 80);
  WriteBatch batch;
  batch.DeleteRange(Family::kRows, "00003", "00004");
  ASSERT_TRUE(store_->Write(batch, false).ok());
  EXPECT_FALSE(store_->IsWorthMergingRowFiles());
  ASSERT_TRUE(store_->FlushMemtables().ok());
  EXPECT_TRUE(store_->IsWorthMergingRowFiles());
}

TEST_F(MemtableFiles, FilesOfAscendingKeysAreMerged) {
  WriteFiles(0, 5);
  EXPECT_FALSE(store_->IsWorthMergingRowFiles());
  WriteFiles(5, 35);
  ASSERT_TRUE(store_->IsWorthMergingRowFiles());
  std::atomic<bool> stopped{true};
  store_->MergeRowFiles(&stopped);
  EXPECT_FALSE(store_->IsWorthMergingRowFiles()) << "a merge that failed waits for a flush";
  WriteFiles(40, 1);
  MergeAll();
  EXPECT_LT(TableFiles(), 10);
  std::string row;
  for (int key = 0; key <= 40; ++key)
    EXPECT_TRUE(*store_->Get(Family::kRows, fmt::format("{:05}", key), nullptr, &row));
}

TEST_F(MemtableFiles, ANearlyFullDiskIsLeftToWrites) {
  WriteFiles(0, 40);
  gate_->free_bytes = 100 << 20;
  EXPECT_FALSE(store_->IsWorthMergingRowFiles());
}

// A compaction holds the index of its file in memory. These rows compress to almost nothing, and each
// block needs a whole key in the index.
TEST_F(MemtableFiles, ALargeIndexEndsItsFileAndThatIsMergedOnlyOnce) {
  gate_->Open();
  for (int file = 0; file < 80; ++file) {
    WriteBatch batch;
    for (int i = 1000 * file; i < 1000 * (file + 1); ++i) {
      batch.Put(Family::kRows, fmt::format("{:k<240}0", 1'000'000 + i), std::string(4000, 'v'));
      batch.Put(Family::kRows, fmt::format("{:k<240}1", 1'000'000 + i), "v");
    }
    ASSERT_TRUE(store_->Write(batch, false).ok());
  }
  ASSERT_TRUE(store_->FlushMemtables().ok());
  MergeAll();
  EXPECT_LT(TableFiles(), 30);
  for (const auto& entry : std::filesystem::directory_iterator(dir_.path()))
    EXPECT_LT(entry.file_size(), 3U << 20) << entry.path();

  const auto newest_file = [this] {
    std::string newest;
    for (const auto& entry : std::filesystem::directory_iterator(dir_.path())) {
      if (entry.path().extension() == ".sst") newest = std::max(newest, entry.path().string());
    }
    return newest;
  };
  Reopen();
  const std::string before = newest_file();
  ASSERT_TRUE(store_->IsWorthMergingRowFiles()) << "the files look small";
  MergeAll();
  EXPECT_EQ(newest_file(), before);
}

}  // namespace
}  // namespace kalamdb::storage
