// What a table holds, for SHOW STATS, system.tables and EXPLAIN.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "base/stop_token.h"
#include "catalog/table.h"
#include "shard/row_counts.h"
#include "storage/hot_store.h"

namespace kalamdb::shard {

struct TableStats {
  std::optional<RowCount> count;  // nothing: not known without counting
  uint64_t stored_bytes = 0;      // rows and their order index, in files and in memory
  uint64_t memory_bytes = 0;      // of these, in memory
};

// The figures of all owners. If the row count is unknown and the table takes at most `*may_read`
// bytes, the rows are counted and the size is subtracted from `*may_read`. Only worker threads may
// pass `may_read`; with null nothing is counted. If `counts` is null, the row count stays unknown.
Result<TableStats> StatsOfTable(const storage::HotStore& store, RowCounts* counts, TableId table,
                                uint64_t* may_read, const StopToken* stop);

// The figures of one owner. The rows are read, so that no figure depends on other owners.
// `stored_bytes` is then before compression, `memory_bytes` 0.
Result<TableStats> StatsOfOwner(const storage::HotStore& store, TableId table,
                                std::string_view owner, const StopToken* stop);

}  // namespace kalamdb::shard
