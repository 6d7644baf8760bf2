// Which shard a row belongs to.
#include "shard/shard_map.h"

#include "shard_fixture.h"

namespace kalamdb::shard {
namespace {

TEST(ShardMap, GivesEveryOwnerOneOfTheUserShards) {
  EXPECT_EQ(kShards, 10);
  EXPECT_EQ(ShardName(0), "meta");
  EXPECT_EQ(ShardName(1), "user-00");
  EXPECT_EQ(ShardName(8), "user-07");
  EXPECT_EQ(ShardName(9), "shared-00");
  const catalog::TableInfo user = catalog::Named("n", "t", TableKind::kUser);
  const catalog::TableInfo stream = catalog::Named("n", "t", TableKind::kStream);
  const catalog::TableInfo shared = catalog::Named("n", "t", TableKind::kShared);
  EXPECT_EQ(ShardOf(shared, ""), 9);
  std::vector<int> owners(10);
  for (int i = 0; i < 800; ++i) {
    const std::string owner = fmt::format("user-{}", i);
    EXPECT_EQ(ShardOf(user, owner), ShardOf(stream, owner));
    ++owners[static_cast<size_t>(ShardOf(user, owner))];
  }
  for (int s = 1; s <= 8; ++s) EXPECT_GT(owners[static_cast<size_t>(s)], 50) << s;
  // Stored data depends on it.
  EXPECT_EQ(ShardOf(user, "alice"), 1 + static_cast<int>(0x508b2abb65a03907ull % 8));
}

}  // namespace
}  // namespace kalamdb::shard
