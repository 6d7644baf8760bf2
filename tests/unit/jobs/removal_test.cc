// The recurring jobs that remove deleted rows and old events: what they do, and when they want to
// come back.
#include "../shard/shard_fixture.h"
#include "catalog/changes.h"
#include "jobs/eviction.h"
#include "jobs/purge.h"

namespace kalamdb::jobs {
namespace {

constexpr int64_t kMinute = 60'000'000;

class Removal : public shard::ShardFixture {
 protected:
  void SetUp() override {
    clock_ = &time_;
    options_.retention.default_retention_hours = 0;  // a minute
    Open();
  }
  RecurringOutcome Run(const RecurringType& type) {
    const StopToken stop;
    std::atomic<bool> stopped{false};
    JobContext context{"RT-0", type.parameters, "", stop, stopped};
    auto outcome = type.run(context);
    EXPECT_TRUE(outcome.ok()) << outcome.status().message();
    return outcome.ok() ? *outcome : RecurringOutcome();
  }
  ManualClock time_{1'800'000'000'000'000};
};

TEST_F(Removal, DeletedRowsGoWhenTheyAreDue) {
  shard::TablePtr table = Create("t");
  const RecurringType purge =
      PurgeType(store_.get(), catalog_.get(), executor_.get(), &time_, options_.retention);
  EXPECT_EQ(Run(purge).next_due_millis, kNever);
  const int64_t seq = Execute(table, "u", {shard::Insert(*table, 1, "v")}).last_seq;
  ASSERT_TRUE(Execute(table, "u", {shard::Delete(1, seq)}).status.ok());
  const RecurringOutcome early = Run(purge);
  EXPECT_EQ(early.message, "");
  EXPECT_GT(early.next_due_millis, time_.WallMillis());
  time_.Advance((early.next_due_millis - time_.WallMillis()) * 1000);
  const RecurringOutcome due = Run(purge);
  EXPECT_EQ(due.message, "Removed 1 deleted rows for good");
  EXPECT_EQ(due.next_due_millis, kNever);
  EXPECT_EQ(Stored(*table, "u", 1), "");
  table.reset();
}

TEST_F(Removal, OldEventsGoWhenTheyAreDue) {
  catalog::TableInfo info = catalog::Named("default", "events", TableKind::kStream);
  info.options.ttl_seconds = 60;
  shard::TablePtr stream;
  ASSERT_TRUE(executor_
                  ->Execute(MetaCommand(catalog::PrepareCreateTable(*catalog_, std::move(info),
                                                                    catalog::IdAndText(), &stream)))
                  .status.ok());
  const RecurringType eviction =
      EvictionType(store_.get(), catalog_.get(), executor_.get(), &time_, 1000);
  ASSERT_TRUE(Execute(stream, "u", {shard::Event(*stream, "v")}).status.ok());
  const RecurringOutcome early = Run(eviction);
  EXPECT_EQ(early.message, "");
  EXPECT_EQ(early.next_due_millis, time_.WallMillis() + 61'000);
  time_.Advance(kMinute + 1'000'000);
  const RecurringOutcome due = Run(eviction);
  EXPECT_EQ(due.message, "Removed 1 old events");
  EXPECT_EQ(due.next_due_millis, kNever);
  stream.reset();
}

}  // namespace
}  // namespace kalamdb::jobs
