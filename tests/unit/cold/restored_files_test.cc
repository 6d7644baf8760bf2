#include "cold/restored_files.h"

#include <gtest/gtest.h>

#include <filesystem>

#include "../storage/temp_dir.h"
#include "base/local_files.h"
#include "cold/directory_store.h"

namespace kalamdb::cold {
namespace {

// A directory that calls `after_put` when a file has arrived.
struct WatchedStore final : FileStore {
  explicit WatchedStore(const std::string& base) : real(base) {}
  Status Put(const std::string& path, const std::string& file, const StopToken* stop) override {
    Status put = real.Put(path, file, stop);
    after_put();
    return put;
  }
  Status Get(const std::string& path, const std::string& file, uint64_t most,
             const StopToken* stop) override {
    return real.Get(path, file, most, stop);
  }
  Status Read(const std::string& path, const FileRead& read, const StopToken* stop) override {
    return real.Read(path, read, stop);
  }
  Status Remove(const std::string& path, const StopToken* stop) override {
    return real.Remove(path, stop);
  }
  Status RemoveAll(const std::string& path, const StopToken* stop) override {
    return real.RemoveAll(path, stop);
  }
  Result<std::vector<std::string>> List(const std::string& path, const StopToken* stop) override {
    return real.List(path, stop);
  }
  Status Sync() override { return real.Sync(); }

  DirectoryStore real;
  std::function<void()> after_put = [] {};
};

class ReturnOfFiles : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(MakeDirectory(restored_ + "/bucket/t").ok());
    ASSERT_TRUE(MakeDirectory(restored_ + "/dropped").ok());
    ASSERT_TRUE(MakeDirectory(bucket_).ok());
    ASSERT_TRUE(WriteSmallFile(restored_ + "/bucket/t/a", "a").ok());
  }
  Status Return(const RestoredFiles& files) {
    const auto open = [&](const std::string& id) -> Result<std::shared_ptr<FileStore>> {
      if (id != "bucket") return NotFound(id);
      return std::shared_ptr<FileStore>(store_);
    };
    return files.Return(open, [] { return Status(); }, nullptr);
  }
  [[nodiscard]] bool Arrived() const { return std::filesystem::exists(bucket_ + "/t/a"); }

  const TempDir temp_;
  const std::string restored_ = temp_.path() + "/restored", bucket_ = temp_.path() + "/bucket";
  const std::shared_ptr<WatchedStore> store_ = std::make_shared<WatchedStore>(bucket_);
};

TEST_F(ReturnOfFiles, ADroppedStorageHoldsNothingUp) {
  const RestoredFiles files(restored_);
  EXPECT_TRUE(Return(files).ok());
  EXPECT_TRUE(Arrived());
  EXPECT_FALSE(files.pending());
}

TEST_F(ReturnOfFiles, AFileThatIsRemovedOnItsWayDoesNotStay) {
  const RestoredFiles files(restored_);
  store_->after_put = [&] { EXPECT_TRUE(files.Remove("bucket", "t").ok()); };
  EXPECT_TRUE(Return(files).ok());
  EXPECT_FALSE(Arrived());
}

TEST_F(ReturnOfFiles, AnOperatorWhoDeletesTheCopiesDeletesNothingInTheStorage) {
  const RestoredFiles files(restored_);
  store_->after_put = [&] { std::filesystem::remove_all(restored_ + "/bucket"); };
  EXPECT_TRUE(Return(files).ok());
  EXPECT_TRUE(Arrived());
}

TEST_F(ReturnOfFiles, TheNextServerOnlyMovesThemIfItHasATrash) {
  ASSERT_TRUE(Return(RestoredFiles(restored_)).ok());
  const RestoredFiles next(restored_, temp_.path() + "/trash");
  EXPECT_FALSE(next.pending() || next.DirectoryWith("bucket", "t/a"));
  EXPECT_EQ(ListFilesBelow(temp_.path() + "/trash")->size(), 4U);  // with three marks
}

}  // namespace
}  // namespace kalamdb::cold
