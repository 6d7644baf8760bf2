#include "cold/file_cache.h"

#include <gtest/gtest.h>

#include <atomic>
#include <filesystem>
#include <fstream>
#include <thread>

#include "../storage/temp_dir.h"

namespace kalamdb::cold {
namespace {

namespace fs = std::filesystem;

class FileCacheTest : public testing::Test {
 protected:
  // Gets a file of `bytes`, and counts the fetches.
  Result<LocalFile> Get(FileCache* cache, const std::string& name, size_t bytes) {
    return cache->Get(
        name, bytes,
        [this, bytes](const std::string& path) {
          ++fetches_;
          std::ofstream(path) << std::string(bytes, 'x');
          return Status();
        },
        nullptr);
  }
  [[nodiscard]] bool There(const std::string& name) const { return fs::exists(path_ + "/" + name); }

  TempDir dir_;
  const std::string path_ = dir_.path() + "/cache";
  std::atomic<int> fetches_ = 0;
};

TEST_F(FileCacheTest, OnlyNewFilesThatWereAddedOutliveTheProcess) {
  FileCache cache(path_, 30);
  cache.RemoveUnfinished();
  for (const std::string name : {"s/ann/added", "s/bob/begun"}) {
    fs::create_directories(fs::path(cache.NewPathOf(name)).parent_path());
    std::ofstream(cache.NewPathOf(name)) << "x";
  }
  cache.Add("s/ann/added", 1);
  FileCache(path_, 30).RemoveUnfinished();
  EXPECT_TRUE(There("s/ann/added"));
  EXPECT_FALSE(There("s/bob"));
}

TEST_F(FileCacheTest, TheLongestUnusedFileGoesFirst) {
  FileCache cache(path_, 30);
  for (const char* name : {"s/a", "s/b", "s/c", "s/a", "s/d"}) {
    ASSERT_TRUE(Get(&cache, name, 10).ok()) << name;
  }
  EXPECT_EQ(fetches_, 4);
  EXPECT_TRUE(There("s/a") && There("s/c") && There("s/d"));
  EXPECT_FALSE(There("s/b"));
}

TEST_F(FileCacheTest, AFileThatCannotFitEvictsNoOther) {
  FileCache cache(path_, 30);
  ASSERT_TRUE(Get(&cache, "s/small", 10).ok());
  EXPECT_FALSE(Get(&cache, "s/large", 31).ok());
  EXPECT_TRUE(There("s/small"));
}

TEST_F(FileCacheTest, SmallFilesAreBoundedByTheirNumber) {
  FileCache cache(path_, 1 << 30);
  for (size_t i = 0; i <= FileCache::kMostFiles; ++i) {
    ASSERT_TRUE(Get(&cache, std::to_string(i), 1).ok());
  }
  EXPECT_FALSE(There("0"));
  EXPECT_TRUE(There("1"));
}

TEST_F(FileCacheTest, NoDirectoryKeepsTheNameOfAnOwner) {
  FileCache cache(path_, 30);
  for (const char* name : {"s/ann/1/a", "s/anna/1/a"}) ASSERT_TRUE(Get(&cache, name, 10).ok());
  ASSERT_TRUE(cache.RemoveAll("s/ann/1").ok());
  EXPECT_FALSE(There("s/ann"));
  EXPECT_TRUE(There("s/anna/1/a"));
  ASSERT_TRUE(cache.RemoveUnread().ok());
  EXPECT_FALSE(There("s/anna"));
}

TEST_F(FileCacheTest, AFileStaysWhileItIsRead) {
  FileCache cache(path_, 30);
  Result<LocalFile> first = Get(&cache, "a", 20);
  ASSERT_TRUE(first.ok());
  LocalFile held = first.Take();
  EXPECT_EQ(Get(&cache, "b", 20).code(), ErrorCode::kLimit);
  EXPECT_EQ(fs::file_size(*held), 20);
  held.reset();
  EXPECT_TRUE(Get(&cache, "b", 20).ok());
  EXPECT_FALSE(There("a"));
}

TEST_F(FileCacheTest, AFailedFetchLeavesNothing) {
  FileCache cache(path_, 30);
  const auto fails = [](const std::string& path) {
    std::ofstream(path) << "half";
    return StorageError("the bucket is away");
  };
  EXPECT_EQ(cache.Get("a", 10, fails, nullptr).code(), ErrorCode::kStorage);
  const auto shorter = [](const std::string& path) {
    std::ofstream(path) << "half";
    return Status();
  };
  EXPECT_EQ(cache.Get("a", 10, shorter, nullptr).code(), ErrorCode::kCorruption);
  EXPECT_TRUE(fs::is_empty(path_));
  EXPECT_TRUE(Get(&cache, "a", 30).ok());
}

TEST_F(FileCacheTest, AFetchThatThrowsLetsTheNextOneTry) {
  FileCache cache(path_, 30);
  const auto throws = [](const std::string&) -> Status { throw std::bad_alloc(); };
  EXPECT_EQ(cache.Get("a", 10, throws, nullptr).code(), ErrorCode::kUnavailable);
  EXPECT_TRUE(Get(&cache, "a", 30).ok());
}

TEST_F(FileCacheTest, AFetchOfARemovedFileLeavesItsSuccessorAlone) {
  FileCache cache(path_, 30);
  const auto overtaken = [&](const std::string&) {
    cache.Remove("a");
    EXPECT_TRUE(Get(&cache, "a", 10).ok());
    return StorageError("the bucket is away");
  };
  EXPECT_FALSE(cache.Get("a", 10, overtaken, nullptr).ok());
  EXPECT_TRUE(Get(&cache, "a", 10).ok());
  EXPECT_EQ(fetches_, 1);
}

TEST_F(FileCacheTest, WhoComesDuringAFetchWaitsForIt) {
  FileCache cache(path_, 100);
  std::vector<std::thread> threads;
  std::atomic<int> read = 0;
  threads.reserve(8);
  for (int i = 0; i < 8; ++i) {
    threads.emplace_back([&] {
      if (Get(&cache, "a", 10).ok()) ++read;
    });
  }
  for (std::thread& thread : threads) thread.join();
  EXPECT_EQ(read, 8);
  EXPECT_EQ(fetches_, 1);
}

TEST_F(FileCacheTest, FilesOfAnEarlierRunAreTakenOver) {
  {
    FileCache cache(path_, 30);
    ASSERT_TRUE(Get(&cache, "s/a", 10).ok());
    ASSERT_TRUE(Get(&cache, "s/cut", 10).ok());
  }
  fs::resize_file(path_ + "/s/cut", 4);
  std::ofstream(path_ + "/s/b.part") << "half";
  FileCache cache(path_, 30);
  ASSERT_TRUE(Get(&cache, "s/a", 10).ok());
  EXPECT_EQ(fetches_, 2);
  EXPECT_FALSE(There("s/b.part"));
  const Result<LocalFile> whole = Get(&cache, "s/cut", 10);
  ASSERT_TRUE(whole.ok());
  EXPECT_EQ(fs::file_size(**whole), 10);
  EXPECT_EQ(fetches_, 3);
}

TEST_F(FileCacheTest, RemovedFilesAreFetchedAgain) {
  FileCache cache(path_, 30);
  for (const char* name : {"s/a", "s/b", "t/a"}) ASSERT_TRUE(Get(&cache, name, 10).ok());
  cache.Remove("t/a");
  ASSERT_TRUE(cache.RemoveAll("s").ok());
  EXPECT_FALSE(There("s/a") || There("s/b") || There("t/a"));
  EXPECT_TRUE(Get(&cache, "u", 30).ok());
}

}  // namespace
}  // namespace kalamdb::cold
