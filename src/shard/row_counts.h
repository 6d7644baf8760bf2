// How many rows each table holds, known without looking at them.
//
// The commit thread adds up what changes, in memory: no commit writes a byte for it. When the
// server ends, the counts are saved together with the last _seq of every shard (see
// SnapshotBoundary). A start trusts the saved counts only if every shard is still at its saved
// _seq. Otherwise, for example after a crash, each table is counted when its count is first needed.
//
//   kMeta, catalog::RowCountKey(table)       -> era, rows, tombstones
//   kMeta, CounterKey(kRowCountsRecord)      -> era, last _seq of each shard
//   each number in 8 bytes, little-endian
//
// A start that does not trust the counts begins a new era. Counts of an earlier era are ignored,
// and stay stored until they are replaced.
#pragma once

#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "base/ids.h"
#include "base/status.h"
#include "base/stop_token.h"
#include "shard/commit_record.h"
#include "shard/executor.h"
#include "shard/shard_map.h"
#include "storage/hot_store.h"

namespace kalamdb::shard {

struct RowCount {
  int64_t rows = 0;
  int64_t tombstones = 0;  // deleted rows whose last values are still stored
};

// What is stored under a prefix of kRows, found by reading it. `snapshot` null: the newest state.
struct StoredRows {
  RowCount count;
  uint64_t bytes = 0;  // of keys and values, before compression
};
Result<StoredRows> CountStoredRows(const storage::HotStore& store, std::string_view prefix,
                                   const storage::Snapshot* snapshot, const StopToken* stop);

// Thread-safe.
class RowCounts {
 public:
  // Call it before any row is submitted to `executor`. `store` and `executor` must outlive the
  // result.
  static Result<std::unique_ptr<RowCounts>> Open(storage::HotStore* store,
                                                 CommandExecutor* executor);

  // On the commit thread, for each record before the next one is written.
  void Add(const CommitRecord& record) noexcept;
  // The table was dropped.
  void Forget(TableId table);

  // Exact as of the last commit; nothing when the rows have to be counted first.
  [[nodiscard]] Result<std::optional<RowCount>> Find(TableId table) const;
  // Counts the rows of all owners, and knows them from then on. Worker threads only.
  Result<RowCount> Count(TableId table, const StopToken* stop);

  // Saves the counts for the next start. It takes no lock: call it when no rows change any more,
  // and no other thread uses this object.
  Status Save();

 private:
  struct Entry {
    RowCount changed;                // since the start
    std::optional<RowCount> before;  // at the start, counted since; else see Before
  };

  void Add(TableId table, const RowCount& change) noexcept;
  RowCounts(storage::HotStore* store, CommandExecutor* executor)
      : store_(store), executor_(executor) {}
  // The last _seq of each shard as they are stored.
  [[nodiscard]] Result<std::string> ReadPositions() const;
  // What the table held at the start, if that is known without counting.
  [[nodiscard]] Result<std::optional<RowCount>> Before(TableId table) const;

  storage::HotStore* store_;
  CommandExecutor* executor_;
  std::vector<std::string> position_keys_;
  int64_t era_ = 0;
  std::string saved_positions_;  // those that the saved counts of this era belong to
  TableId newest_before_ = 0;    // tables with higher ids were made since the start

  mutable std::mutex mutex_;  // held for moments only: the commit thread takes it
  std::unordered_map<TableId, Entry> entries_;
  bool incomplete_ =
      false;  // there was no memory for a change: nothing is known until the next start
};

}  // namespace kalamdb::shard
