#include "shard/shard_map.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/bytes.h"
#include "catalog/counter_record.h"
#include "catalog/meta_keys.h"

namespace kalamdb::shard {

int ShardOf(const catalog::TableInfo& table, std::string_view owner) {
  if (!table.owned()) return storage::kUserShards + 1;
  // FORMAT names this hash (storage::kOwnerHashName).
  return 1 + static_cast<int>(Fnv1a64(owner) % storage::kUserShards);
}

std::string ShardName(int shard) {
  // Shard 0 has no rows. Stored counts reserve a position for it all the same.
  if (shard == 0) return "meta";
  if (shard <= storage::kUserShards) return fmt::format("user-{:02}", shard - 1);
  return fmt::format("shared-{:02}", shard - storage::kUserShards - 1);
}

std::string ShardCounterKey(int shard) {
  return catalog::CounterKey(std::string(catalog::kShardCounterPrefix) + ShardName(shard));
}

Result<int64_t> SnapshotBoundary(const storage::HotStore& store, const storage::Snapshot& snapshot,
                                 const catalog::TableInfo& table, std::string_view owner) {
  return catalog::ReadCounter(store, ShardCounterKey(ShardOf(table, owner)), &snapshot);
}

Result<int64_t> NewestSeq(const storage::HotStore& store, const storage::Snapshot* snapshot) {
  int64_t newest = 0;
  for (int i = 0; i < kShards; ++i) {
    KDB_ASSIGN_OR_RETURN(const int64_t seq,
                         catalog::ReadCounter(store, ShardCounterKey(i), snapshot));
    newest = std::max(newest, seq);
  }
  return newest;
}

Result<int64_t> Horizon(const storage::HotStore& store, const storage::Snapshot* snapshot,
                        std::string_view scope) {
  return catalog::ReadCounter(store, catalog::HorizonKey(scope), snapshot);
}

}  // namespace kalamdb::shard
