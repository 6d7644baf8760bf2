// Versions keep rising, whatever the clock does.
#include "base/snowflake.h"
#include "catalog/changes.h"
#include "pipeline_fixture.h"

namespace kalamdb::shard {
namespace {

class ClockTest : public PipelineTest {
 protected:
  void SetUp() override {
    clock_ = &manual_;
    PipelineTest::SetUp();
  }
  ManualClock manual_{1'750'000'000'000'000};
};

TEST_F(ClockTest, VersionsGoOnWhenTheClockWentBackBetweenTwoRuns) {
  const int64_t before = Execute(table_, "u", {Insert(*table_, 1, "a")}).last_seq;
  EXPECT_EQ(SnowflakeMillis(before), 1'750'000'000'000);
  table_.reset();
  manual_.SetWall(1'750'000'000'000'000 - 3'600'000'000);
  Open();
  table_ = *catalog_->FindTable("default", "t");
  const CommandOutcome after = Execute(table_, "u", {Insert(*table_, 2, "b")});
  ASSERT_TRUE(after.status.ok());
  EXPECT_GT(after.last_seq, before);
  EXPECT_EQ(executor_->stats().clock_regressions, 1u);
  EXPECT_EQ(Seqs(*table_, "u").rbegin()->second, KeyOf(2));
}

TEST_F(ClockTest, AChangeThatEndsResumesIsDatedBehindAllRowsInItsOwnCommit) {
  for (const int64_t waited_millis : {0, 999, 1000, 5000}) {
    const int64_t guess = manual_.WallMillis() + kCommitMillis;
    catalog::TableInfo wanted = *table_;
    wanted.replaced_millis = wanted.policies_millis = guess;
    TablePtr prepared;
    Command command =
        MetaCommand(catalog::PrepareChangeRules(*catalog_, table_, wanted, &prepared));
    const catalog::ViewInfo view{.ns = "default", .name = "v", .created_millis = guess};
    command.meta->batch.Append(catalog::PrepareView(*catalog_, view)->batch);
    command.meta->resume_millis = guess;

    manual_.Advance(waited_millis * 1000);
    const int64_t row = Execute(table_, "u", {Insert(*table_, waited_millis, "a")}).last_seq;
    ASSERT_TRUE(executor_->Execute(std::move(command)).status.ok());

    const int64_t expected = std::max(guess, SnowflakeMillis(row) + 1);
    table_ = *catalog_->FindTable("default", "t");
    EXPECT_EQ(table_->replaced_millis, expected);
    EXPECT_EQ(table_->policies_millis, expected);
    EXPECT_EQ(table_->version_millis, wanted.version_millis);
    EXPECT_EQ((*catalog_->FindView("default", "v"))->created_millis, expected);
    manual_.Advance(1000);
  }
}

TEST_F(ClockTest, AStepBackIsCountedOnce) {
  int64_t id = 0;
  for (const int64_t seconds : {0, -7200, -7199, -7198, -7200}) {
    manual_.SetWall(1'750'000'000'000'000 + seconds * 1'000'000);
    ASSERT_TRUE(Execute(table_, "u", {Insert(*table_, ++id, "a")}).status.ok());
  }
  EXPECT_EQ(executor_->stats().clock_regressions, 2u);
}

TEST_F(ClockTest, AJumpAheadIsToldFromTimeThatPasses) {
  constexpr int64_t kHour = 3'600'000'000;
  ASSERT_TRUE(Execute(table_, "u", {Insert(*table_, 1, "a")}).status.ok());
  manual_.Advance(kHour);
  ASSERT_TRUE(Execute(table_, "u", {Insert(*table_, 2, "a")}).status.ok());
  EXPECT_EQ(executor_->stats().clock_leaps, 0u);
  manual_.SetWall(manual_.WallMicros() + kHour);
  ASSERT_TRUE(Execute(table_, "u", {Insert(*table_, 3, "a")}).status.ok());
  EXPECT_EQ(executor_->stats().clock_leaps, 1u);
}

TEST_F(ClockTest, ThousandsOfVersionsInOneMillisecondRise) {
  int64_t last = 0;
  for (int round = 0; round < 3; ++round) {
    std::vector<RowWrite> writes;
    for (int i = 0; i < 3000; ++i) writes.push_back(Insert(*table_, round * 3000 + i, "a"));
    const CommandOutcome o = Execute(table_, "u", std::move(writes));
    ASSERT_TRUE(o.status.ok());
    for (const std::string& row : o.rows) {
      ASSERT_GT(View(row).seq(), last);
      last = View(row).seq();
    }
  }
}

}  // namespace
}  // namespace kalamdb::shard
