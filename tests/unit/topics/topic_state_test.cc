// Which cursors a topic may forget, and how they come back beside commits.
#include "topics/topic_state.h"

#include <gtest/gtest.h>

#include "../storage/temp_dir.h"
#include "topics/topic_reading.h"

namespace kalamdb::topics {
namespace {

using Kind = shard::TopicEvent::Kind;

// A reading of partition 0 for the group "g" that has found an empty store.
class TopicStateTest : public ::testing::Test {
 protected:
  void SetUp() override {
    state.info.id = 7;
    state.info.partitions = 2;
    fetch.group = "g";
    reading.emplace(fetch, state.info, *state.GapsFor(fetch));
    ASSERT_TRUE(reading->Read(catalog::Catalog(store.get()), shard::TopicLog(store.get())).ok());
  }

  const TempDir dir;
  const std::unique_ptr<storage::HotStore> store =
      storage::HotStore::Open(dir.path() + "/rocksdb", {}).Take();
  TopicState state{catalog::TopicInfo()};
  Fetch fetch;
  std::optional<TopicReading> reading;
};

TEST_F(TopicStateTest, MessagesThatArePublishedDuringAReadingCount) {
  reading->Hear({Kind::kPublished, {7, 0}, 3, {}});
  reading->Hear({Kind::kPublished, {8, 0}, 9, {}});
  ASSERT_FALSE(reading->overtaken());
  reading->Fill(&state, /*now=*/0);
  EXPECT_TRUE(state.GapsFor(fetch)->empty());
  EXPECT_EQ(state.SpanOf(0).end, 3);
}

TEST_F(TopicStateTest, OnlyAChangeOfTheVeryOffsetOvertakesItsReading) {
  reading->Hear({Kind::kAcknowledged, {7, 0}, 3, "other"});
  reading->Hear({Kind::kAcknowledged, {7, 1}, 3, "g"});
  reading->HearOfRecord("app.other");
  EXPECT_FALSE(reading->overtaken());
  reading->Hear({Kind::kReset, {7, 0}, 3, "g"});
  EXPECT_TRUE(reading->overtaken());
}

TEST_F(TopicStateTest, ASlowReadingKeepsTheClaimsThatWereMadeMeanwhile) {
  state.AddSpan(0, {0, 5});
  state.AddCursor(fetch, 0, /*stored=*/1, /*now=*/0);
  ASSERT_TRUE(state.Select(fetch, {.consumer = 1, .limit = 2, .expires = 1000}).claim);
  reading->Fill(&state, /*now=*/0);
  EXPECT_EQ(state.SpanOf(0).end, 5);
  EXPECT_EQ(state.Find("g", 0)->claims.pending(), 2);
}

TEST_F(TopicStateTest, ACursorStaysWhileAClaimIsHeldHoweverLongNobodyAsks) {
  reading->Fill(&state, /*now=*/0);
  ASSERT_TRUE(state.Find("g", 0)->claims.Take({.consumer = 1, .expires = 1000}, /*end=*/1));

  state.Trim(/*now=*/999, /*unused_millis=*/10);
  EXPECT_NE(state.Find("g", 0), nullptr);
  state.Trim(/*now=*/1001, /*unused_millis=*/10);
  EXPECT_EQ(state.Find("g", 0), nullptr);
}

}  // namespace
}  // namespace kalamdb::topics
