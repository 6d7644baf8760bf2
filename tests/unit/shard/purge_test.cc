// Tombstones leave after their time, and nothing else does.
#include "shard/purger.h"

#include "catalog/changes.h"
#include "shard/shard_map.h"
#include "shard_fixture.h"

namespace kalamdb::shard {
namespace {

class Purging : public ShardFixture {
 protected:
  void SetUp() override {
    clock_ = &manual_;
    options_.retention.default_retention_hours = 2;
    Open();
    table_ = Create("t");
    purger_ =
        std::make_unique<Purger>(store_.get(), catalog_.get(), executor_.get(), options_.retention);
  }
  void TearDown() override {
    table_.reset();
    Close();
  }
  int64_t Inserted(int64_t id) { return Execute(table_, "u", {Insert(*table_, id, "v")}).last_seq; }
  int64_t Deleted(int64_t id, int64_t seq) {
    return Execute(table_, "u", {Delete(id, seq)}).last_seq;
  }
  // Works off what is due now; returns how many entries that were.
  size_t Purge() {
    size_t all = 0;
    for (;;) {
      const auto step = purger_->Step(manual_.WallMillis(), &purged_);
      EXPECT_TRUE(step.ok()) << step.status().message();
      if (!step.ok() || *step == 0) return all;
      all += *step;
    }
  }
  int64_t HorizonOf(std::string_view owner) {
    return Horizon(*store_, nullptr, storage::OwnerPrefix(table_->id, owner)).Take();
  }

  ManualClock manual_{1'800'000'000'000'000};
  TablePtr table_;
  std::unique_ptr<Purger> purger_;
  Purged purged_;
};

constexpr int64_t kHour = 3'600'000'000;

TEST_F(Purging, ATombstoneLeavesAfterItsTimeAndRaisesTheHorizon) {
  EXPECT_FALSE(purger_->NextDue()->has_value());
  Inserted(1);
  const int64_t deleted = Deleted(2, Inserted(2));
  ASSERT_TRUE(purger_->NextDue()->has_value());
  const int64_t due = **purger_->NextDue() - SnowflakeMillis(deleted);
  EXPECT_GE(due, 2 * kHour / 1000);
  EXPECT_LE(due, 2 * kHour / 1000 * 21 / 20);
  manual_.Advance(2 * kHour - 1'000'000);
  EXPECT_EQ(Purge(), 0u);
  EXPECT_EQ(HorizonOf("u"), 0);
  manual_.Advance(kHour);
  EXPECT_EQ(Purge(), 1u);
  EXPECT_EQ(HorizonOf("u"), deleted);
  EXPECT_EQ(HorizonOf("v"), 0);
  EXPECT_EQ(Stored(*table_, "u", 2), "");
  EXPECT_NE(Stored(*table_, "u", 1), "");
  EXPECT_EQ(Seqs(*table_, "u").size(), 1u);
  EXPECT_FALSE(purger_->NextDue()->has_value());
}

TEST_F(Purging, TheHorizonOfABatchIsTheHighestOfItsCommandsThatSucceed) {
  const int64_t first = Deleted(1, Inserted(1)), second = Deleted(2, Inserted(2)),
                third = Deleted(3, Inserted(3));
  Inserted(4);
  const auto erase = [&](int64_t id, int64_t seq) {
    RowWrite w = Delete(id, seq);
    w.op = WriteOp::kErase;
    return CommandOf(table_, "u", {w});
  };
  Command failing = erase(3, third);
  failing.rows.push_back(CommandOf(table_, "u", {Insert(*table_, 4, "again")}).rows[0]);
  HeldExecutor held(executor_.get());
  Submitted highest(executor_.get(), std::move(failing));
  Submitted higher(executor_.get(), erase(2, second));
  Submitted lower(executor_.get(), erase(1, first));
  held.Release();
  EXPECT_EQ(highest.Wait().status.code(), ErrorCode::kAlreadyExists);
  EXPECT_TRUE(higher.Wait().status.ok());
  EXPECT_TRUE(lower.Wait().status.ok());
  EXPECT_EQ(HorizonOf("u"), second);
}

TEST_F(Purging, ARowThatCameBackStays) {
  Deleted(1, Inserted(1));
  const int64_t again = Inserted(1);
  manual_.Advance(3 * kHour);
  EXPECT_EQ(Purge(), 1u);
  EXPECT_EQ(View(Stored(*table_, "u", 1)).seq(), again);
  EXPECT_EQ(HorizonOf("u"), 0);
  // Its next tombstone has a time of its own.
  Deleted(1, again);
  EXPECT_EQ(Purge(), 0u);
  manual_.Advance(3 * kHour);
  EXPECT_EQ(Purge(), 1u);
  EXPECT_EQ(Stored(*table_, "u", 1), "");
}

TEST_F(Purging, TombstonesFromBeforeTheQueueAreQueuedOnce) {
  const int64_t deleted = Deleted(1, Inserted(1));
  Inserted(2);
  // As it was written then.
  replica_.reset();
  storage::WriteBatch batch;
  batch.DeleteRange(Family::kSeqs, PurgeQueueBegin(), PurgeQueueEnd(INT64_MAX));
  ASSERT_TRUE(store_->Write(batch, true).ok());
  ASSERT_FALSE(purger_->NextDue()->has_value());
  const std::atomic<bool> stopped{false};
  ASSERT_TRUE(purger_->QueueOldTombstones(stopped).ok());
  ASSERT_TRUE(purger_->NextDue()->has_value());
  manual_.Advance(3 * kHour);
  EXPECT_EQ(Purge(), 1u);
  EXPECT_EQ(HorizonOf("u"), deleted);
  ASSERT_TRUE(store_->Write(batch, true).ok());
  Deleted(2, View(Stored(*table_, "u", 2)).seq());
  ASSERT_TRUE(purger_->QueueOldTombstones(stopped).ok());
  manual_.Advance(3 * kHour);
  EXPECT_EQ(Purge(), 1u) << "its own entry, and no other";
}

TEST_F(Purging, ManyRowsOfManyOwnersGoInSmallSteps) {
  for (int64_t id = 0; id < 300; ++id) {
    const std::string owner = "u" + std::to_string(id % 3);
    const int64_t seq = Execute(table_, owner, {Insert(*table_, id, "v")}).last_seq;
    Execute(table_, owner, {Delete(id, seq)});
  }
  manual_.Advance(3 * kHour);
  EXPECT_LT(*purger_->Step(manual_.WallMillis(), &purged_), 300u);
  Purge();
  for (const char* owner : {"u0", "u1", "u2"}) EXPECT_TRUE(Seqs(*table_, owner).empty());
}

TEST_F(Purging, WhatADroppedTableLeftIsForgotten) {
  Deleted(1, Inserted(1));
  ASSERT_TRUE(
      executor_->Execute(MetaCommand(catalog::PrepareDropTable(*catalog_, table_))).status.ok());
  manual_.Advance(3 * kHour);
  EXPECT_EQ(Purge(), 1u);
  EXPECT_FALSE(purger_->NextDue()->has_value());
}

}  // namespace
}  // namespace kalamdb::shard
