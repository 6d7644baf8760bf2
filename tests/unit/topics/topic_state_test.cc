// Which cursors a topic may forget.
#include "topics/topic_state.h"

#include <gtest/gtest.h>

#include "../storage/temp_dir.h"

namespace kalamdb::topics {
namespace {

TEST(TopicState, ACursorStaysWhileAClaimIsHeldHoweverLongNobodyAsks) {
  const TempDir dir;
  const auto store = storage::HotStore::Open(dir.path() + "/rocksdb", {}).Take();
  const shard::TopicLog log(store.get());
  catalog::TopicInfo info;
  info.partitions = 1;
  TopicState state(info, &log);
  const Result<Cursor*> cursor = state.CursorOf("g", 0, {Start::Kind::kEarliest}, /*now=*/0);
  ASSERT_TRUE(cursor.ok());
  ASSERT_TRUE((*cursor)->claims.Take({.consumer = 1, .expires = 1000}, /*end=*/1));

  state.Trim(/*now=*/999, /*unused_millis=*/10);
  EXPECT_NE(state.Find("g", 0), nullptr);
  state.Trim(/*now=*/1001, /*unused_millis=*/10);
  EXPECT_EQ(state.Find("g", 0), nullptr);
}

}  // namespace
}  // namespace kalamdb::topics
