#include "cluster/kept_copies.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include "base/local_files.h"

namespace kalamdb::cluster {
namespace {

class KeptCopiesTest : public testing::Test {
 protected:
  void TearDown() override { std::filesystem::remove_all(path_); }
  // 0: refused.
  uint64_t Add() {
    uint64_t number = 0;
    const Status added = copies_.Add([&](const std::filesystem::path& copy) {
      number = std::stoull(copy.filename());
      return WriteSmallFile(copy / "FORMAT", "1");
    });
    return added.ok() ? number : 0;
  }
  [[nodiscard]] bool Has(uint64_t number) const { return exists(path_ / std::to_string(number)); }

  const std::filesystem::path path_ =
      testing::TempDir() + "kept_copies_" + std::to_string(getpid());
  ManualClock clock_{1'000'000};
  StopToken stop_;
  KeptCopies copies_{path_, &clock_, &stop_};
};

TEST_F(KeptCopiesTest, OnlyAnIdleCopyGivesWayToANewOne) {
  std::vector<uint64_t> numbers;
  while (numbers.size() < KeptCopies::kMost) numbers.push_back(Add());
  EXPECT_EQ(Add(), 0U);
  clock_.Advance(KeptCopies::kIdleMillis * 1000);
  for (const uint64_t number : numbers) EXPECT_TRUE(number == numbers[2] || copies_.Touch(number));
  EXPECT_NE(Add(), 0U);
  EXPECT_EQ(Add(), 0U);
  for (const uint64_t number : numbers) EXPECT_EQ(Has(number), number != numbers[2]);
  EXPECT_FALSE(copies_.Touch(numbers[2]));
  copies_.Remove(numbers[0]);
  EXPECT_NE(Add(), 0U);
}

TEST_F(KeptCopiesTest, ACopyThatFailsTakesNoRoom) {
  const uint64_t read = Add();
  for (size_t i = 0; i < KeptCopies::kMost; ++i) {
    EXPECT_EQ(copies_.Add([](const auto&) { return StorageError("full"); }).code(),
              ErrorCode::kStorage);
  }
  EXPECT_TRUE(Has(read));
  EXPECT_EQ(ListDirectory(path_)->size(), 1U);
}

TEST_F(KeptCopiesTest, AbandonedCopiesAndThoseOfEarlierServersGo) {
  const uint64_t number = Add();
  ASSERT_TRUE(MakeDirectory(path_ / "7" / "log").ok());
  EXPECT_FALSE(*copies_.RemoveAbandoned());
  EXPECT_FALSE(Has(7));
  EXPECT_TRUE(Has(number));
  clock_.Advance(KeptCopies::kAbandonedMillis * 1000);
  EXPECT_TRUE(*copies_.RemoveAbandoned());
  EXPECT_FALSE(exists(path_));
}

TEST_F(KeptCopiesTest, AServerThatStopsDeletesNothing) {
  const uint64_t number = Add();
  const std::atomic<bool> stopping{true};
  stop_.WatchServer(&stopping);
  EXPECT_FALSE(copies_.RemoveAllUnless([] { return false; }).ok());
  EXPECT_TRUE(Has(number));
}

}  // namespace
}  // namespace kalamdb::cluster
