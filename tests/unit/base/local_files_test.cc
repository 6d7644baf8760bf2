#include "base/local_files.h"

#include <gtest/gtest.h>

#include <fstream>

#include "../storage/temp_dir.h"

namespace kalamdb {
namespace {

namespace fs = std::filesystem;

TEST(ListDirectory, TellsAMissingDirectoryFromAnEmptyOne) {
  const TempDir directory;
  EXPECT_TRUE(ListDirectory(directory.path())->empty());
  EXPECT_FALSE(ListDirectory(directory.path() + "/missing").ok());
}

TEST(ListFilesBelow, FailsAtAnEntryThatItCannotExamine) {
  const TempDir directory;
  const fs::path top = directory.path();
  EXPECT_TRUE(ListFilesBelow(top / "missing")->empty());
  ASSERT_TRUE(MakeDirectory(top / "a/b").ok());
  ASSERT_TRUE(WriteSmallFile(top / "a/b/file", "").ok());
  fs::create_symlink("gone", top / "dangling");
  EXPECT_EQ(*ListFilesBelow(top), std::vector{top / "a/b/file"});
  fs::create_symlink("loop", top / "a/loop");
  EXPECT_FALSE(ListFilesBelow(top).ok());
}

TEST(Crc32OfFile, ReadsFromItsOffsetAndTellsAFailure) {
  const TempDir directory;
  const std::string path = directory.path() + "/file";
  EXPECT_FALSE(Crc32OfFile(path).ok());
  EXPECT_FALSE(Crc32OfFile(directory.path()).ok());
  ASSERT_TRUE(WriteSmallFile(path, "head123456789").ok());
  EXPECT_EQ(*Crc32OfFile(path, 4), 0xCBF43926U);
}

TEST(ReadFirstLine, TellsMissingEmptyAndUnreadableFilesApart) {
  const TempDir directory;
  const std::string path = directory.path() + "/file";
  EXPECT_EQ(*ReadFirstLine(path), std::nullopt);
  ASSERT_TRUE(WriteSmallFile(path, "").ok());
  EXPECT_EQ(*ReadFirstLine(path), "");
  ASSERT_TRUE(WriteSmallFile(path, "one\ntwo\n").ok());
  EXPECT_EQ(*ReadFirstLine(path), "one");
  EXPECT_FALSE(ReadFirstLine(directory.path()).ok());
}

class CopyTreeTest : public ::testing::Test {
 protected:
  CopyTreeTest() {
    fs::create_directories(from_ / "empty");
    fs::create_directories(root_ / "other-disk");
    std::ofstream(from_ / "a.sst") << "fixed";
    std::ofstream(from_ / "a.log") << "grows";
    std::ofstream(root_ / "other-disk" / "b.sst") << "moved";
  }

  static bool IsTable(const fs::path& file) { return file.extension() == ".sst"; }

  TempDir directory_;
  const fs::path root_ = directory_.path(), from_ = root_ / "from", to_ = root_ / "new" / "to";
};

TEST_F(CopyTreeTest, LinksOnlyFilesThatNeverChange) {
  ASSERT_TRUE(CopyTree(from_, to_, {.never_changes = IsTable}).ok());
  EXPECT_TRUE(fs::equivalent(from_ / "a.sst", to_ / "a.sst"));
  EXPECT_FALSE(fs::equivalent(from_ / "a.log", to_ / "a.log"));
  EXPECT_EQ(fs::file_size(to_ / "a.log"), 5U);
  EXPECT_TRUE(fs::is_directory(to_ / "empty"));
}

TEST_F(CopyTreeTest, CopiesWhatSymbolicLinksLeadTo) {
  fs::create_directory_symlink("../other-disk", from_ / "part");
  fs::create_symlink("../other-disk/b.sst", from_ / "b.sst");
  ASSERT_TRUE(CopyTree(from_, to_, {.never_changes = IsTable}).ok());
  fs::remove_all(root_ / "other-disk");
  EXPECT_TRUE(fs::is_regular_file(to_ / "part" / "b.sst"));
  EXPECT_TRUE(fs::is_regular_file(to_ / "b.sst"));
}

TEST_F(CopyTreeTest, LeavesOutWhatBelongsToTheFileSystem) {
  fs::create_directory(from_ / "lost+found");
  ASSERT_TRUE(CopyTree(from_, to_, {}).ok());
  EXPECT_FALSE(fs::exists(to_ / "lost+found"));
}

TEST_F(CopyTreeTest, AMissingFileIsAnErrorUnlessTheSourceIsInUse) {
  fs::create_symlink("gone", from_ / "deleted");
  EXPECT_EQ(CopyTree(from_, to_, {}).code(), ErrorCode::kStorage);
  ASSERT_TRUE(CopyTree(from_, to_, {.skips_deleted = true}).ok());
  EXPECT_TRUE(fs::exists(to_ / "a.log"));
}

TEST(RemoveTree, FollowsNoLinkAndCanBeStopped) {
  const TempDir dir;
  const fs::path tree = dir.path() + "/tree", other = dir.path() + "/other";
  ASSERT_TRUE(MakeDirectory(tree / "a/b").ok() && MakeDirectory(other).ok());
  ASSERT_TRUE(WriteSmallFile(tree / "a/b/file", "").ok() &&
              WriteSmallFile(other / "file", "").ok());
  fs::create_directory_symlink(other, tree / "link");
  std::atomic<bool> stopping{true};
  StopToken stop;
  stop.WatchServer(&stopping);
  EXPECT_EQ(RemoveTree(tree, &stop).code(), ErrorCode::kUnavailable);
  EXPECT_TRUE(exists(tree / "a/b/file"));
  stopping = false;
  EXPECT_TRUE(RemoveTree(tree, &stop).ok());
  EXPECT_FALSE(exists(tree));
  EXPECT_TRUE(exists(other / "file"));
  EXPECT_TRUE(RemoveTree(tree, nullptr).ok());
}

}  // namespace
}  // namespace kalamdb
