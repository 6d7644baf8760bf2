// dba.stats: snapshots of system.stats over time. Nothing here owns a timer: the caller decides
// when to sample.
#pragma once

#include <string_view>

#include "base/stop_token.h"
#include "shard/executor.h"
#include "system/sources.h"

namespace kalamdb::system {

// Writes one row for each metric that is a finite number. Waits for the commit: worker threads
// only.
Status RecordStatsSnapshot(const SystemSources& sources, shard::CommandExecutor* executor);

// Removes rows that were sampled before `before_millis` (Unix), in small commits,
// without leaving tombstones. Returns how many were removed.
Result<size_t> PruneStats(const SystemSources& sources, shard::CommandExecutor* executor,
                          int64_t before_millis, const StopToken& stop);
// When the oldest row was sampled (Unix ms); 0 without rows.
Result<int64_t> OldestStats(const SystemSources& sources);

// "MB", "percent", "seconds", "bytes", "count"; empty: none.
std::string_view MetricUnit(std::string_view metric_name);

}  // namespace kalamdb::system
