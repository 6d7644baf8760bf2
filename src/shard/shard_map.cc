#include "shard/shard_map.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/bytes.h"
#include "catalog/counter_record.h"
#include "catalog/meta_keys.h"

namespace kalamdb::shard {

int ShardMap::Of(const catalog::TableInfo& table, std::string_view owner) const {
  if (!table.owned()) return user_shards + 1;
  // FORMAT names this hash (storage::kOwnerHashName).
  return 1 + static_cast<int>(Fnv1a64(owner) % static_cast<uint64_t>(user_shards));
}

std::string ShardMap::Name(int shard) const {
  // Shard 0 has no rows. Stored counts reserve a position for it all the same.
  if (shard == 0) return "meta";
  if (shard <= user_shards) return fmt::format("user-{:02}", shard - 1);
  return fmt::format("shared-{:02}", shard - user_shards - 1);
}

std::string ShardMap::CounterKey(int shard) const {
  return catalog::CounterKey("shard/" + Name(shard));
}

Result<int64_t> SnapshotBoundary(const storage::HotStore& store, const ShardMap& shards,
                                 const storage::Snapshot& snapshot, const catalog::TableInfo& table,
                                 std::string_view owner) {
  return catalog::ReadCounter(store, shards.CounterKey(shards.Of(table, owner)), &snapshot);
}

Result<int64_t> NewestSeq(const storage::HotStore& store, const ShardMap& shards,
                          const storage::Snapshot* snapshot) {
  int64_t newest = 0;
  for (int i = 0; i < shards.Count(); ++i) {
    KDB_ASSIGN_OR_RETURN(const int64_t seq,
                         catalog::ReadCounter(store, shards.CounterKey(i), snapshot));
    newest = std::max(newest, seq);
  }
  return newest;
}

Result<int64_t> Horizon(const storage::HotStore& store, const storage::Snapshot* snapshot,
                        std::string_view scope) {
  return catalog::ReadCounter(store, catalog::HorizonKey(scope), snapshot);
}

}  // namespace kalamdb::shard
