// Work is bounded by its budget and by the statement's end.
#include "base/work_meter.h"

#include <gtest/gtest.h>

#include <atomic>

namespace kalamdb {
namespace {

constexpr ErrorCode kBeyond = ErrorCode::kNeedsWorker;

TEST(WorkMeter, EndsWorkAtItsBudgetAndStaysEnded) {
  WorkMeter meter(nullptr, 100, kBeyond, "too much");
  EXPECT_TRUE(meter.bounded());
  EXPECT_TRUE(meter.Spend(99));
  EXPECT_FALSE(meter.Spend(1));
  EXPECT_EQ(meter.status().code(), kBeyond);
  EXPECT_EQ(meter.status().message(), "too much");
  EXPECT_FALSE(meter.Spend(0));
}

TEST(WorkMeter, BoundsWhatIsCompiledForAStatement) {
  WorkMeter meter(nullptr);
  EXPECT_TRUE(meter.Keep(WorkMeter::kMaxCompiled));
  EXPECT_TRUE(meter.Spend(1));
  EXPECT_FALSE(meter.Keep(1));
  EXPECT_EQ(meter.status().code(), ErrorCode::kLimit);
  EXPECT_FALSE(meter.Spend(1));
}

TEST(WorkMeter, OnlyWorkWithoutABudgetMayWait) {
  EXPECT_TRUE(WorkMeter(nullptr).MayWait());
  WorkMeter meter(nullptr, 100, kBeyond);
  EXPECT_FALSE(meter.MayWait());
  EXPECT_EQ(meter.status().code(), kBeyond);
  EXPECT_FALSE(meter.Spend(0));
}

TEST(WorkMeter, CountsPastTheEndOfTheNumbers) {
  WorkMeter meter(nullptr, 100, kBeyond);
  EXPECT_FALSE(meter.Spend(UINT64_MAX));
  EXPECT_FALSE(meter.Spend(UINT64_MAX));
  EXPECT_EQ(meter.spent(), UINT64_MAX);
}

TEST(WorkMeter, SeesTheStopTokenOnceAMillisecondOfWork) {
  std::atomic<bool> stopping{false};
  StopToken stop;
  stop.WatchServer(&stopping);
  WorkMeter meter(&stop);
  EXPECT_TRUE(meter.Spend(WorkMeter::kUnitsPerCheck * 3));
  stopping = true;
  EXPECT_TRUE(meter.Spend(1)) << "it does not look at every step";
  EXPECT_FALSE(meter.Spend(WorkMeter::kUnitsPerCheck));
  EXPECT_EQ(meter.status().code(), ErrorCode::kUnavailable);
}

TEST(WorkMeter, WithoutBoundNothingEndsIt) {
  WorkMeter meter(nullptr);
  EXPECT_FALSE(meter.bounded());
  EXPECT_TRUE(meter.Spend(UINT64_MAX - 5));
  EXPECT_TRUE(meter.Spend(100));
}

}  // namespace
}  // namespace kalamdb
