#include "base/send_memory.h"

#include <gtest/gtest.h>

namespace kalamdb {
namespace {

TEST(SendMemory, CountsSharedBytesOnceUntilTheLastHolderIsGone) {
  SendMemory memory(1 << 20);
  auto first = memory.Share(std::string(1000, 'x'));
  auto second = first;
  first.reset();
  EXPECT_EQ(memory.used(), 1000u);
  second.reset();
  EXPECT_EQ(memory.used(), 0u);
}

TEST(SendMemory, AHolderThatFillsItAloneDoesNotWaitForItself) {
  SendMemory memory(100'000);
  SendMemory::Charge large(&memory), small(&memory);
  large.Set(200'000);
  small.Set(10);
  EXPECT_FALSE(large.OthersFillMemory());
  EXPECT_TRUE(small.OthersFillMemory());
  EXPECT_EQ(memory.Allowance(1 << 20), SendMemory::kSmallBytes);
  EXPECT_EQ(memory.Allowance(100), 100u);
  large.Set(50);
  EXPECT_EQ(memory.used(), 60u);
  EXPECT_EQ(memory.Allowance(1 << 20), 1u << 20);
}

}  // namespace
}  // namespace kalamdb
