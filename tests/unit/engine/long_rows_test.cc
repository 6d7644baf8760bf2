// Who gets room for a long row while others hold theirs.
#include "engine/long_rows.h"

#include <gtest/gtest.h>

namespace kalamdb::engine {
namespace {

TEST(LongRows, TwoAccountsDoNotKeepEverybodyElseOut) {
  constexpr uint64_t kMiB = 1 << 20;
  LongRows rows(96 * kMiB);
  const auto send = [&](const char* account, uint64_t mib) {
    return rows.Send(account, mib * kMiB, [] { return Status(); }).code();
  };
  const Status sent = rows.Send("ann", 64 * kMiB, [&] {
    EXPECT_EQ(send("eve", 32), ErrorCode::kUnavailable);
    return rows.Send("eve", 16 * kMiB, [&] {
      EXPECT_EQ(send("eve", 2), ErrorCode::kUnavailable);
      EXPECT_EQ(send("bob", 4), ErrorCode::kOk);
      return Status();
    });
  });
  EXPECT_TRUE(sent.ok());
  EXPECT_EQ(send("eve", 32), ErrorCode::kOk);
}

}  // namespace
}  // namespace kalamdb::engine
