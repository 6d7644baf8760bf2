// Removes events of STREAM tables: those whose time to live is over, which nobody sees any more,
// and the oldest ones of tables that take more space than they may.
#pragma once

#include <atomic>
#include <cstdint>
#include <optional>

#include "base/status.h"
#include "catalog/table.h"
#include "shard/executor.h"
#include "storage/hot_store.h"

namespace kalamdb::shard {

struct Evicted {
  size_t events = 0;
  uint64_t bytes = 0;                    // of their keys and rows
  std::optional<int64_t> oldest_millis;  // Unix ms of the oldest event left, if any
};

class Evictor {
 public:
  Evictor(storage::HotStore* store, CommandExecutor* executor)
      : store_(store), executor_(executor) {}

  // Works in small steps and waits for their commits; `stopped` ends it early. kRetry: the table
  // was altered meanwhile.
  Result<Evicted> Evict(const catalog::TablePtr& stream, int64_t now_millis,
                        const std::atomic<bool>& stopped);

 private:
  // Removing the events below the returned _seq brings the table within its size limit.
  [[nodiscard]] Result<int64_t> SizeLimit(const catalog::TableInfo& stream,
                                          const std::atomic<bool>& stopped) const;

  storage::HotStore* const store_;
  CommandExecutor* const executor_;
};

}  // namespace kalamdb::shard
