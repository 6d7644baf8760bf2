#include "cluster/stored_log.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <sstream>

#include "../storage/unsynced_env.h"

namespace kalamdb::cluster {
namespace {

// What this process has written so far.
uint64_t WrittenBytes() {
  std::ifstream io("/proc/self/io");
  uint64_t bytes = 0;
  for (std::string name; io >> name >> bytes && name != "wchar:";) {
  }
  return bytes;
}

class StoredLogTest : public testing::Test {
 protected:
  void SetUp() override { std::filesystem::remove_all(path_); }
  void TearDown() override { std::filesystem::remove_all(path_); }
  std::unique_ptr<StoredLog> Open() {
    auto log = StoredLog::Open(path_, nullptr);
    EXPECT_TRUE(log.ok()) << log.status().message();
    return log.Take();
  }
  // Of the files with this extension.
  [[nodiscard]] std::vector<std::string> Contents(std::string_view extension = {}) const {
    std::vector<std::string> contents;
    for (const auto& entry : std::filesystem::directory_iterator(path_)) {
      if (!entry.path().string().ends_with(extension)) continue;
      std::ostringstream bytes;
      bytes << std::ifstream(entry.path(), std::ios::binary).rdbuf();
      contents.push_back(std::move(bytes).str());
    }
    return contents;
  }
  const std::string path_ = testing::TempDir() + "stored_log_" +
                            testing::UnitTest::GetInstance()->current_test_info()->name() +
                            std::to_string(getpid());
};

TEST_F(StoredLogTest, KeepsWhatItWasTold) {
  {
    const auto log = Open();
    EXPECT_EQ(log->state().term, 0U);
    ASSERT_TRUE(log->Begin({10, 2, 5, "members"}, 3, 1, /*history=*/7).ok());
    const EntryView entries[] = {{3, EntryKind::kRecord, "a"}, {3, EntryKind::kBarrier, ""}};
    ASSERT_TRUE(log->Append(11, entries).ok());
    ASSERT_TRUE(log->SetVote(4, 2).ok());
  }
  const auto log = Open();
  EXPECT_EQ(log->state().term, 4U);
  EXPECT_EQ(log->state().vote, 2U);
  EXPECT_EQ(log->state().history, 7U);
  EXPECT_EQ(log->state().base.index, 10U);
  EXPECT_EQ(log->state().base.members, "members");
  EXPECT_EQ(log->state().last, 12U);
  EXPECT_EQ(log->Read(11)->data, "a");
  EXPECT_EQ(log->Read(12)->kind, EntryKind::kBarrier);
  EXPECT_EQ(log->Read(13).code(), ErrorCode::kNotFound);
}

TEST_F(StoredLogTest, NewEntriesTakeThePlaceOfOldOnes) {
  const auto log = Open();
  ASSERT_TRUE(log->Begin({1, 1, 1, "m"}, 1, 1, /*history=*/7).ok());
  const EntryView old[] = {
      {1, EntryKind::kRecord, "a"}, {1, EntryKind::kRecord, "b"}, {1, EntryKind::kRecord, "c"}};
  const EntryView fresh[] = {{2, EntryKind::kRecord, "B"}};
  ASSERT_TRUE(log->Append(2, old).ok());
  ASSERT_TRUE(log->Append(3, fresh).ok());
  EXPECT_EQ(log->state().last, 3U);
  EXPECT_EQ(log->Read(3)->data, "B");
  EXPECT_EQ(log->Read(4).code(), ErrorCode::kNotFound);
  ASSERT_TRUE(log->SetBase({2, 1, 1, "m"}).ok());
  EXPECT_EQ(log->Read(2).code(), ErrorCode::kNotFound);
  EXPECT_EQ(log->Read(3)->data, "B");
}

TEST_F(StoredLogTest, ScansFromAnEntryThatItStillHas) {
  const auto log = Open();
  ASSERT_TRUE(log->Begin({1, 1, 1, "m"}, 1, 1, /*history=*/7).ok());
  const EntryView entries[] = {
      {1, EntryKind::kRecord, "a"}, {1, EntryKind::kRecord, "b"}, {1, EntryKind::kRecord, "c"}};
  ASSERT_TRUE(log->Append(2, entries).ok());
  ASSERT_TRUE(log->ReleaseMemory().ok());
  const auto scan = [&](uint64_t first, size_t most) {
    std::string seen;
    const Status status = log->Scan(first, [&](const EntryView& entry) {
      seen += entry.data;
      return seen.size() < most;
    });
    return status.ok() ? seen : "error";
  };
  EXPECT_EQ(scan(2, 9), "abc");
  EXPECT_EQ(scan(3, 1), "b");
  EXPECT_EQ(scan(5, 9), "");
  ASSERT_TRUE(log->SetBase({2, 1, 1, "m"}).ok());
  EXPECT_EQ(scan(2, 9), "error");
}

TEST_F(StoredLogTest, KnowsItsSizeAfterAStart) {
  constexpr uint64_t kMebibyte = 1 << 20;
  {
    const auto log = Open();
    ASSERT_TRUE(log->Begin({1, 1, 1, "m"}, 1, 1, /*history=*/7).ok());
    const std::string data(kMebibyte, 'x');
    const EntryView entries[] = {{1, EntryKind::kRecord, data}};
    for (uint64_t index = 2; index <= 31; ++index) ASSERT_TRUE(log->Append(index, entries).ok());
  }
  const auto log = Open();
  EXPECT_EQ(log->LastIndexBeforeTail(40 * kMebibyte), 0U);
  EXPECT_EQ(log->LastIndexBeforeTail(20 * kMebibyte), 2U);
  EXPECT_GT(log->LastIndexBeforeTail(5 * kMebibyte), 10U);
}

TEST_F(StoredLogTest, WritesAnEntryTwiceAndDeletesItAfterItsCut) {
  constexpr uint64_t kEntryBytes = 128 << 10, kEntries = 800, kKept = 240, kPerCut = 40;
  const std::string data(kEntryBytes, 'x');
  const EntryView entries[] = {{1, EntryKind::kRecord, data}};
  const uint64_t before = WrittenBytes();
  {
    const auto log = Open();
    ASSERT_TRUE(log->Begin({0, 1, 0, "m"}, 1, 1, /*history=*/7).ok());
    for (uint64_t index = 1; index <= kEntries; ++index) {
      ASSERT_TRUE(log->Append(index, entries).ok());
      if (index > kKept && index % kPerCut == 0) {
        ASSERT_TRUE(log->SetBase({index - kKept, 1, 0, "m"}).ok());
      }
    }
  }
  // Once to the write-ahead log and once to a file. The files beside a cut are merged.
  EXPECT_LT(WrittenBytes() - before, 4 * kEntries * kEntryBytes);
  uint64_t stored = 0;
  for (const std::string& file : Contents(".sst")) stored += file.size();
  EXPECT_LT(stored, (kKept + 7 * kPerCut) * kEntryBytes);
  const auto log = Open();
  EXPECT_EQ(log->state().last, kEntries);
  EXPECT_EQ(log->Read(kEntries - kKept).code(), ErrorCode::kNotFound);
  uint64_t kept = 0;
  EXPECT_TRUE(log->Scan(kEntries - kKept + 1, [&](const EntryView&) { return ++kept != 0; }).ok());
  EXPECT_EQ(kept, kKept);
}

TEST_F(StoredLogTest, ReclaimLeavesNoByteOfTheEntriesThatWereCut) {
  const auto log = Open();
  ASSERT_TRUE(log->Begin({1, 1, 1, "m"}, 1, 1, /*history=*/7).ok());
  const EntryView entries[] = {{1, EntryKind::kRecord, "a secret"},
                               {1, EntryKind::kRecord, "what stays"}};
  ASSERT_TRUE(log->Append(2, entries).ok());
  ASSERT_TRUE(log->SetBase({2, 1, 1, "m"}).ok());
  const auto has = [this](std::string_view text) {
    return std::ranges::any_of(Contents(), [&](const std::string& s) { return s.contains(text); });
  };
  ASSERT_TRUE(has("a secret"));
  ASSERT_TRUE(log->Reclaim(2, nullptr).ok());
  EXPECT_FALSE(has("a secret"));
  EXPECT_TRUE(has("what stays"));
}

TEST_F(StoredLogTest, ManyQuietStepsLeaveFewFiles) {
  const auto log = Open();
  ASSERT_TRUE(log->Begin({0, 1, 0, "m"}, 1, 1, /*history=*/7).ok());
  const std::string data(40 << 10, 'x');
  const EntryView entries[] = {{1, EntryKind::kRecord, data}};
  for (uint64_t index = 1; index <= 60; ++index) {
    ASSERT_TRUE(log->Append(index, entries).ok());
    ASSERT_TRUE(log->ReleaseMemory().ok());
  }
  EXPECT_LT(Contents(".sst").size(), 30U);
}

TEST_F(StoredLogTest, PowerLossLogDurability) {
  UnsyncedEnv disk;
  for (uint64_t round = 0; round < 6; ++round) {
    {
      const auto log = StoredLog::Open(path_, nullptr, disk.env.get());
      ASSERT_TRUE(log.ok()) << log.status().message();
      const ReplicaState state = (*log)->state();
      EXPECT_EQ(state.term, (round + 1) / 2);
      EXPECT_EQ(state.last, round / 2);
      // Each kind of write is the last one before a loss.
      const EntryView entries[] = {{state.term, EntryKind::kRecord, "a"}};
      ASSERT_TRUE((round % 2 == 0 ? (*log)->SetVote(state.term + 1, 1)
                                  : (*log)->Append(state.last + 1, entries))
                      .ok());
      disk.fs->Crash();
    }
    disk.fs->LosePower(nullptr);
  }
}

}  // namespace
}  // namespace kalamdb::cluster
