// What the catalog does for a commit, and when (docs/decisions/063-the-catalog-hears-first.md).
#include "catalog/changes.h"
#include "shard_fixture.h"

namespace kalamdb::shard {
namespace {

using CatalogUpdate = ShardFixture;

TEST_F(CatalogUpdate, ExpressionsAreBoundBeforeSnapshotsHaveToWait) {
  // Snapshots wait from the moment at which the batch is readable.
  std::vector<uint64_t> bound_at;
  catalog_->set_term_binder([&](catalog::TableInfo*) {
    bound_at.push_back(store_->LastWrite());
    return Status();
  });
  const TablePtr table = Create("t");
  catalog::TableInfo wanted = *table;
  catalog::IndexInfo& index = wanted.indexes.emplace_back();
  index.name = "i";
  index.columns = {2};
  index.condition.text = "v IS NOT NULL";
  TablePtr changed;
  Command command = MetaCommand(catalog::PrepareChangeRules(*catalog_, table, wanted, &changed));
  bound_at.clear();
  const uint64_t before = store_->LastWrite();
  ASSERT_TRUE(executor_->Execute(std::move(command)).status.ok());

  EXPECT_EQ(bound_at, std::vector{before});
  EXPECT_TRUE(table->stale);
  // Only the commit knows from when on snapshots have the index.
  EXPECT_EQ((*catalog_->FindTableById(table->id))->indexes.at(0).ready_moment, store_->LastWrite());
}

}  // namespace
}  // namespace kalamdb::shard
