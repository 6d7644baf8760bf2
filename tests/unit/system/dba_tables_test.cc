#include "system/dba_tables.h"

#include "../shard/shard_fixture.h"
#include "catalog/changes.h"

namespace kalamdb::system {
namespace {

class DbaTablesTest : public shard::ShardFixture {
 protected:
  static constexpr int64_t kNowMillis = 1'800'000'000'000;

  void Commit(catalog::MetaChange change) {
    ASSERT_TRUE(executor_->Execute(std::move(change)).ok());
  }
};

TEST_F(DbaTablesTest, AStartDoesNotOpenNotificationsThatWereClosed) {
  ASSERT_TRUE(EnsureDbaTables(catalog_.get(), executor_.get(), kNowMillis).ok());
  const catalog::TablePtr table = catalog_->FindTable("dba", "notifications").Take();
  catalog::TableOptions closed = table->options;
  closed.access_level = AccessLevel::kPrivate;
  catalog::TablePtr altered;
  Commit(catalog::PrepareAlterTable(*catalog_, table, table->schema, closed, kNowMillis, &altered)
             .Take());
  ASSERT_TRUE(EnsureDbaTables(catalog_.get(), executor_.get(), kNowMillis).ok());
  EXPECT_EQ(catalog_->FindTable("dba", "notifications").Take()->options.access_level,
            AccessLevel::kPrivate);
}

TEST_F(DbaTablesTest, DbaTablesAreMadeOnceAndGetTheirAccessLevelBack) {
  ASSERT_TRUE(EnsureDbaTables(catalog_.get(), executor_.get(), kNowMillis).ok());
  auto stats = catalog_->FindTable("dba", "stats");
  ASSERT_TRUE(stats.ok());
  EXPECT_EQ((*stats)->options.access_level, AccessLevel::kDba);
  EXPECT_EQ((*stats)->options.flush_rows, 10000U);
  const TableId id = (*stats)->id;
  catalog::TableOptions opened = (*stats)->options;
  opened.access_level = AccessLevel::kPublic;
  catalog::TablePtr altered;
  auto change =
      catalog::PrepareAlterTable(*catalog_, *stats, (*stats)->schema, opened, kNowMillis, &altered);
  ASSERT_TRUE(change.ok());
  Commit(std::move(*change));
  ASSERT_TRUE(EnsureDbaTables(catalog_.get(), executor_.get(), kNowMillis).ok());
  stats = catalog_->FindTable("dba", "stats");
  EXPECT_EQ((*stats)->id, id);
  EXPECT_EQ((*stats)->options.access_level, AccessLevel::kDba);
  auto notifications = catalog_->FindTable("dba", "notifications");
  ASSERT_TRUE(notifications.ok());
  EXPECT_EQ((*notifications)->options.access_level, AccessLevel::kPublic);
  const Schema& schema = *(*notifications)->schema;
  EXPECT_EQ(catalog::DefaultText(schema.column(*schema.Find("is_read"))), "FALSE");
}

}  // namespace
}  // namespace kalamdb::system
