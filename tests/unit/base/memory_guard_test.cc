// When statements are refused, and when memory is given back, for what the process takes.
#include "base/memory_guard.h"

#include <gtest/gtest.h>

namespace kalamdb {
namespace {

using Room = MemoryGuard::Room;

TEST(MemoryGuard, HasRoomByWhatTheProcessTakes) {
  const uint64_t used = ReadAnonymousBytes();
  ASSERT_GT(used, 0U);
  int shed = 0;
  const auto count = [&shed](bool) { ++shed; };
  EXPECT_EQ(MemoryGuard(used * 4, count).Check(1), Room::kPlenty);
  EXPECT_EQ(shed, 0);
  EXPECT_EQ(MemoryGuard(used / 100 * 107, count).Check(1), Room::kLittle);
  EXPECT_EQ(MemoryGuard(used / 2, count).Check(1), Room::kNone);
  EXPECT_EQ(MemoryGuard(used / 100 * 119, count).Check(1), Room::kEnough);
  EXPECT_EQ(shed, 3);
}

TEST(MemoryGuard, GivesCachesBackOnceASecond) {
  int trims = 0, caches = 0;
  MemoryGuard guard(ReadAnonymousBytes() / 2, [&](bool all) {
    ++trims;
    caches += all ? 1 : 0;
  });
  for (int64_t micros = 1; micros < 2'000'000; micros += 1000) (void)guard.Check(micros);
  EXPECT_GE(trims, 30);
  EXPECT_LE(trims, 40);
  EXPECT_EQ(caches, 2);
}

}  // namespace
}  // namespace kalamdb
