// The family of postings is made with the first write to it.
#include <gtest/gtest.h>
#include <rocksdb/db.h>
#include <sys/resource.h>

#include <functional>
#include <utility>

#include "storage/hot_store.h"
#include "temp_dir.h"
#include "unsynced_env.h"

namespace kalamdb::storage {
namespace {

Status PutRowAndPosting(HotStore* store, std::string_view key) {
  WriteBatch batch;
  batch.Put(Family::kRows, key, "row");
  batch.Put(Family::kPostings, key, "posting");
  return store->Write(batch, true);
}

bool HasKey(const HotStore& store, Family family, std::string_view key) {
  std::string value;
  return *store.Get(family, key, nullptr, &value);
}

size_t FamiliesIn(const std::string& path) {
  std::vector<std::string> names;
  EXPECT_TRUE(rocksdb::DB::ListColumnFamilies({}, path, &names).ok());
  return names.size();
}

TEST(Families, PostingsAreEmptyAndCostNoFamilyUntilOneIsWritten) {
  const TempDir dir;
  const std::unique_ptr<HotStore> store = HotStore::Open(dir.path(), {}).Take();
  EXPECT_FALSE(HasKey(*store, Family::kPostings, "a"));
  {
    Iterator all = store->NewIterator(Family::kPostings, "", "", nullptr);
    all.SeekToFirst();
    EXPECT_TRUE(!all.Valid() && all.status().ok());
  }
  EXPECT_EQ(store->ApproximateBytes(Family::kPostings, "a", "z").files, 0U);
  ReclaimRequest request;
  request.ranges = {{Family::kPostings, "a", "z"}};
  request.closed = request.thorough = true;
  EXPECT_TRUE(store->Reclaim(request).ok());
  EXPECT_EQ(FamiliesIn(dir.path()), 3U);
  ASSERT_TRUE(PutRowAndPosting(store.get(), "a").ok());
  EXPECT_TRUE(HasKey(*store, Family::kPostings, "a"));
  EXPECT_EQ(FamiliesIn(dir.path()), 4U);
}

TEST(Families, EachStepOfTheFirstWriteMayFailAndThePowerAfterIt) {
  bool failed = true;
  for (int step = 0; failed; ++step) {
    ASSERT_LT(step, 100);
    for (const bool goes_on : {false, true}) {
      SCOPED_TRACE(fmt::format("step {}, goes on: {}", step, goes_on));
      const TempDir dir;
      UnsyncedEnv disk;
      StoreOptions options;
      options.env = disk.env.get();
      options.recovery_pause_millis = 0;
      std::unique_ptr<HotStore> store = HotStore::Open(dir.path(), options).Take();
      disk.fs->FailOnceAfter(step);
      const bool taken = PutRowAndPosting(store.get(), "a").ok();
      failed = disk.fs->failed_once();
      ASSERT_TRUE(failed || step > 3);
      if (goes_on) {
        ASSERT_TRUE(UntilTaken([&] { return PutRowAndPosting(store.get(), "b"); }).ok());
      }
      disk.fs->Crash();
      store.reset();
      disk.fs->LosePower(nullptr);
      const auto opened = HotStore::Open(dir.path(), {});
      ASSERT_TRUE(opened.ok()) << opened.status().message();
      EXPECT_EQ(HasKey(**opened, Family::kRows, "a"), taken);
      EXPECT_EQ(HasKey(**opened, Family::kPostings, "a"), taken);
      EXPECT_EQ(HasKey(**opened, Family::kPostings, "b"), goes_on);
    }
  }
}

TEST(Families, AFullDiskAtTheFirstPostingStopsTheStoreUntilThereIsRoom) {
  const TempDir dir;
  UnsyncedEnv disk;
  StoreOptions options;
  options.env = disk.env.get();
  const std::unique_ptr<HotStore> store = HotStore::Open(dir.path(), options).Take();
  disk.fs->SetFull(true);
  EXPECT_EQ(PutRowAndPosting(store.get(), "a").code(), ErrorCode::kUnavailable);
  EXPECT_NE(store->WriteProblem(), "");
  disk.fs->SetFull(false);
  EXPECT_TRUE(UntilTaken([&] { return PutRowAndPosting(store.get(), "b"); }).ok());
  EXPECT_EQ(store->WriteProblem(), "");
}

TEST(Families, TheFirstPostingNeedsNoFreeDescriptor) {
  const TempDir dir;
  const std::unique_ptr<HotStore> store = HotStore::Open(dir.path(), {}).Take();
  rlimit before{};
  ASSERT_EQ(getrlimit(RLIMIT_NOFILE, &before), 0);
  const rlimit none{0, before.rlim_max};
  ASSERT_EQ(setrlimit(RLIMIT_NOFILE, &none), 0);
  const Status written = PutRowAndPosting(store.get(), "a");
  ASSERT_EQ(setrlimit(RLIMIT_NOFILE, &before), 0);
  EXPECT_TRUE(written.ok()) << written.message();
  EXPECT_TRUE(HasKey(*store, Family::kPostings, "a"));
}

// Calls `action` once, before the next file is opened to be read through.
struct BeforeReading final : rocksdb::FileSystemWrapper {
  BeforeReading() : FileSystemWrapper(rocksdb::FileSystem::Default()) {}
  const char* Name() const override { return "BeforeReading"; }
  rocksdb::IOStatus NewSequentialFile(const std::string& path, const rocksdb::FileOptions& options,
                                      std::unique_ptr<rocksdb::FSSequentialFile>* file,
                                      rocksdb::IODebugContext* dbg) override {
    if (action) std::exchange(action, nullptr)();
    return target()->NewSequentialFile(path, options, file, dbg);
  }

  std::function<void()> action;
};

TEST(Families, ACheckpointBeginsAgainWhenTheFamilyIsMadeMeanwhile) {
  const TempDir dir;
  const auto files = std::make_shared<BeforeReading>();
  const std::unique_ptr<rocksdb::Env> env = rocksdb::NewCompositeEnv(files);
  StoreOptions options;
  options.env = env.get();
  const std::unique_ptr<HotStore> store = HotStore::Open(dir.path() + "/store", options).Take();
  files->action = [&] { EXPECT_TRUE(PutRowAndPosting(store.get(), "a").ok()); };
  ASSERT_TRUE(store->Checkpoint(dir.path() + "/copy").ok());
  const std::unique_ptr<HotStore> copy = HotStore::Open(dir.path() + "/copy", {}).Take();
  EXPECT_TRUE(HasKey(*copy, Family::kRows, "a") && HasKey(*copy, Family::kPostings, "a"));
}

TEST(Families, ACheckpointThatIsStoppedLeavesNothing) {
  const TempDir dir;
  const std::unique_ptr<HotStore> store = HotStore::Open(dir.path() + "/store", {}).Take();
  const std::atomic<bool> stopping{true};
  StopToken stop;
  stop.WatchServer(&stopping);
  EXPECT_EQ(store->Checkpoint(dir.path() + "/copy", {}, &stop).code(), ErrorCode::kUnavailable);
  EXPECT_FALSE(std::filesystem::exists(dir.path() + "/copy"));
}

}  // namespace
}  // namespace kalamdb::storage
