#include "cold/oversized_parts.h"

#include <gtest/gtest.h>

namespace kalamdb::cold {
namespace {

constexpr int64_t kMinute = 60'000;

TEST(OversizedParts, ThePauseDoublesUpToSixHoursAndEndsWithASuccess) {
  OversizedParts parts;
  for (const int64_t minutes : {1, 2, 4, 8, 16, 32, 64, 128, 256, 360, 360}) {
    parts.Record("a", LimitExceeded("too large"), 5);
    EXPECT_EQ(parts.PausedUntil("a"), 5 + minutes * kMinute);
  }
  EXPECT_EQ(parts.PausedUntil("b"), 0);
  parts.Record("a", Status(), 5);
  EXPECT_EQ(parts.PausedUntil("a"), 0);
}

TEST(OversizedParts, AFailureOfTheStorageStartsNoPause) {
  OversizedParts parts;
  parts.Record("a", Status(ErrorCode::kStorage, "no answer"), 5);
  EXPECT_EQ(parts.PausedUntil("a"), 0);
}

}  // namespace
}  // namespace kalamdb::cold
