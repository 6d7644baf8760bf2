// Removes tombstones when their retention time is over (purge_queue.h).
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "base/status.h"
#include "catalog/catalog.h"
#include "shard/background_pace.h"
#include "shard/executor.h"
#include "shard/purge_queue.h"
#include "shard/retention_rules.h"
#include "storage/hot_store.h"

namespace kalamdb::shard {

// The total result of several steps.
struct Purged {
  size_t rows = 0;
  std::map<TableId, uint64_t> bytes;  // of keys and rows, by table
  std::string worked_off;             // end of the part of the queue that is empty now
};

// Not thread-safe: run one step at a time.
class Purger {
 public:
  Purger(storage::HotStore* store, catalog::Catalog* catalog, CommandExecutor* executor,
         const RetentionRules& rules)
      : store_(store),
        catalog_(catalog),
        executor_(executor),
        rules_(rules),
        pace_(executor),
        position_(PurgeQueueBegin()) {}

  // Queues the tombstones of a store that was written before there was a queue: looks at all rows,
  // once in the life of a data directory. `stopped` ends it early, and the next call begins again.
  Status QueueOldTombstones(const std::atomic<bool>& stopped);

  // Unix ms at which the next row is due; none: nothing is queued.
  [[nodiscard]] Result<std::optional<int64_t>> NextDue() const;

  // Removes a few of the rows that are due at `now_millis`, as one small command among those of
  // others. Returns how many entries of the queue it worked off, 0: none is due. Adds to `purged`.
  // Waits for the commit.
  Result<size_t> Step(int64_t now_millis, Purged* purged);

 private:
  storage::HotStore* const store_;
  catalog::Catalog* const catalog_;
  CommandExecutor* const executor_;
  const RetentionRules rules_;
  BackgroundPace pace_;
  // Where the next step begins: all entries before it are gone, and new ones come later.
  std::string position_;
};

}  // namespace kalamdb::shard
