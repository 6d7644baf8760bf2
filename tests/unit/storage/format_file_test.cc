#include "storage/format_file.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <sstream>
#include <utility>

#include "temp_dir.h"

namespace kalamdb::storage {
namespace {

void Overwrite(const std::string& directory, std::string_view text) {
  std::ofstream(directory + "/FORMAT", std::ios::binary | std::ios::trunc) << text;
}

Status Check(const std::string& directory) {
  return CheckOrCreateFormat(DataDirectory(directory), [](int) { return Status::Ok(); });
}

TEST(FormatFile, IsMadeOnFirstStartAndAcceptedLater) {
  const TempDir dir;
  const std::string data = dir.path() + "/not/yet";
  ASSERT_TRUE(Check(data).ok());
  EXPECT_TRUE(std::filesystem::exists(data + "/FORMAT"));
  EXPECT_FALSE(std::filesystem::exists(data + "/FORMAT.tmp"));
  EXPECT_TRUE(Check(data).ok());
}

TEST(FormatFile, AnotherNumberOfShardsIsRefused) {
  const TempDir dir;
  ASSERT_TRUE(Check(dir.path()).ok());
  Overwrite(dir.path(), "kalamdb-data\nformat 1\nuser_shards 4\nhash fnv1a64\n");
  const Status status = Check(dir.path());
  EXPECT_EQ(status.code(), ErrorCode::kInvalidOperation);
  EXPECT_NE(status.message().find("user_shards 8"), std::string_view::npos) << status.message();
}

TEST(FormatFile, WhatItDoesNotKnowIsRefused) {
  const TempDir dir;
  for (const char* text :
       {"", "kalamdb-data\nformat 99\nuser_shards 8\nhash fnv1a64\n",
        "kalamdb-data\nformat 1\nuser_shards 8\nhash murmur\n", "\x01\x02\n\n"}) {
    Overwrite(dir.path(), text);
    EXPECT_EQ(Check(dir.path()).code(), ErrorCode::kInvalidOperation) << text;
  }
}

TEST(FormatFile, EarlierFormatsAreOpenedAndBelongToThisProgramThen) {
  const TempDir dir;
  ASSERT_TRUE(Check(dir.path()).ok());
  std::stringstream current;
  current << std::ifstream(dir.path() + "/FORMAT").rdbuf();
  Overwrite(dir.path(), "kalamdb-data\nformat 1\nuser_shards 8\nhash fnv1a64\n");
  EXPECT_TRUE(Check(dir.path()).ok());
  std::stringstream now;
  now << std::ifstream(dir.path() + "/FORMAT").rdbuf();
  EXPECT_EQ(now.str(), current.str());
}

TEST(FormatFile, NothingChangesUnlessWhatIsThereCouldBeKept) {
  const TempDir dir;
  Overwrite(dir.path(), "kalamdb-data\nformat 2\nuser_shards 8\nhash fnv1a64\n");
  int earlier = 0;
  const auto refuse = [&earlier](int format) {
    earlier = format;
    return StorageError("no room");
  };
  for (int i = 0; i < 2; ++i) {
    EXPECT_EQ(CheckOrCreateFormat(DataDirectory(dir.path()), refuse).message(), "no room");
    EXPECT_EQ(std::exchange(earlier, 0), 2);
  }
}

TEST(FormatFile, AStoreWithoutItIsNotOurs) {
  const TempDir dir;
  std::filesystem::create_directory(dir.path() + "/rocksdb");
  for (const char* file : {"/rocksdb/CURRENT", "/rocksdb/000007.sst"}) {
    std::ofstream(dir.path() + file) << "x";
    EXPECT_EQ(Check(dir.path()).code(), ErrorCode::kInvalidOperation);
    EXPECT_FALSE(std::filesystem::exists(dir.path() + "/FORMAT"));
    std::filesystem::remove(dir.path() + file);
  }
  EXPECT_TRUE(Check(dir.path()).ok()) << "the empty directory may be a mount point";
}

TEST(FormatFile, ADirectoryThatCannotBeMadeIsAStorageError) {
  const TempDir dir;
  std::ofstream(dir.path() + "/file") << "x";
  EXPECT_EQ(Check(dir.path() + "/file").code(), ErrorCode::kStorage);
}

}  // namespace
}  // namespace kalamdb::storage
