#include "shard/table_stats.h"

#include "storage/keys.h"

namespace kalamdb::shard {

Result<TableStats> StatsOfTable(const storage::HotStore& store, RowCounts* counts, TableId table,
                                uint64_t* may_read, const StopToken* stop) {
  TableStats stats;
  const std::string lower = storage::TablePrefix(table);
  const std::string upper = storage::PrefixEnd(lower);
  for (const storage::Family family : storage::kFamiliesOfTables) {
    const storage::HotStore::RangeBytes bytes = store.ApproximateBytes(family, lower, upper);
    stats.stored_bytes += bytes.files + bytes.memtables;
    stats.memory_bytes += bytes.memtables;
  }
  if (counts == nullptr) return stats;
  KDB_ASSIGN_OR_RETURN(stats.count, counts->Find(table));
  if (!stats.count && may_read != nullptr && stats.stored_bytes <= *may_read) {
    *may_read -= stats.stored_bytes;
    KDB_ASSIGN_OR_RETURN(stats.count, counts->Count(table, stop));
  }
  return stats;
}

Result<TableStats> StatsOfOwner(const storage::HotStore& store, TableId table,
                                std::string_view owner, const StopToken* stop) {
  KDB_ASSIGN_OR_RETURN(const StoredRows found,
                       CountStoredRows(store, storage::OwnerPrefix(table, owner), nullptr, stop));
  TableStats stats;
  stats.count = found.count;
  stats.stored_bytes = found.bytes;
  return stats;
}

}  // namespace kalamdb::shard
