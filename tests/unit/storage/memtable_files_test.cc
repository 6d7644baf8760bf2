// What becomes of full memtables: writers wait for their files, and the files are merged.
#include <gtest/gtest.h>
#include <rocksdb/env.h>
#include <rocksdb/file_system.h>

#include <filesystem>
#include <future>

#include "storage/hot_store.h"
#include "temp_dir.h"

namespace kalamdb::storage {
namespace {

constexpr size_t kMemtableBytes = 64 << 10;

// Creates no table file before it is opened.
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
  void Open() {
    open_ = true;
    open_.notify_all();
  }

 private:
  std::atomic<bool> open_{false};
};

class MemtableFiles : public ::testing::Test {
 protected:
  MemtableFiles() {
    StoreOptions options;
    options.write_buffer_bytes[static_cast<int>(Family::kRows)] = kMemtableBytes;
    options.env = env_.get();
    store_ = HotStore::Open(dir_.path(), options).Take();
  }
  ~MemtableFiles() override { gate_->Open(); }

  bool Put(int key, size_t bytes) {
    WriteBatch batch;
    batch.Put(Family::kRows, fmt::format("{:05}", key), std::string(bytes, 'v'));
    return store_->Write(batch, false).ok();
  }
  void WriteFiles(int first, int count) {
    gate_->Open();
    for (int key = first; key < first + count; ++key)
      ASSERT_TRUE(Put(key, 100) && store_->FlushMemtables().ok());
  }
  [[nodiscard]] auto TableFiles() const {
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

TEST_F(MemtableFiles, FilesOfAscendingKeysAreMerged) {
  WriteFiles(0, 5);
  EXPECT_FALSE(store_->IsWorthMergingRowFiles());
  WriteFiles(5, 35);
  ASSERT_TRUE(store_->IsWorthMergingRowFiles());
  EXPECT_FALSE(store_->IsWorthMergingRowFiles()) << "nothing was flushed since";
  std::atomic<bool> stopped{true};
  store_->MergeRowFiles(&stopped);
  EXPECT_EQ(TableFiles(), 40);
  stopped = false;
  store_->MergeRowFiles(&stopped);
  // A thread of RocksDB deletes the old files.
  ReclaimRequest wait_for_it;
  wait_for_it.thorough = true;
  ASSERT_TRUE(store_->Reclaim(wait_for_it).ok());
  EXPECT_LT(TableFiles(), 10);
  std::string row;
  for (int key = 0; key < 40; ++key)
    EXPECT_TRUE(*store_->Get(Family::kRows, fmt::format("{:05}", key), nullptr, &row));
}

}  // namespace
}  // namespace kalamdb::storage
