#include "jobs/eviction.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "jobs/reclaim.h"
#include "shard/evictor.h"

namespace kalamdb::jobs {
namespace {

Result<std::vector<TableId>> StreamTables(catalog::Catalog* catalog) {
  std::vector<TableId> ids;
  KDB_RETURN_IF_ERROR(catalog->ForEachOutline("", [&](const catalog::TableOutline& table) {
    if (table.kind == TableKind::kStream) ids.push_back(table.id);
    return true;
  }));
  return ids;
}

}  // namespace

RecurringType EvictionType(storage::HotStore* store, catalog::Catalog* catalog,
                           shard::CommandExecutor* executor, const Clock* clock,
                           int64_t interval_millis) {
  RecurringType type;
  type.name = "stream_eviction";
  type.prefix = "SE";
  type.parameters = "{}";
  type.run = [=](JobContext& context) -> Result<RecurringOutcome> {
    const int64_t now = clock->WallMillis();
    RecurringOutcome outcome;
    size_t events = 0;
    std::map<TableId, uint64_t> bytes;
    KDB_ASSIGN_OR_RETURN(const std::vector<TableId> ids, StreamTables(catalog));
    for (const TableId id : ids) {
      KDB_ASSIGN_OR_RETURN(const catalog::TablePtr table, catalog->FindTableOrNull(id));
      if (table == nullptr) continue;  // dropped meanwhile
      const auto evicted = shard::Evictor(store, executor).Evict(table, now, context.stopped);
      if (!evicted.ok()) {
        if (evicted.code() != ErrorCode::kRetry) outcome.failed = evicted.status();
        outcome.next_due_millis = now + interval_millis;
        continue;
      }
      events += evicted->events;
      if (evicted->events != 0) bytes[id] = evicted->bytes;
      const std::optional<int64_t> ttl_millis = table->options.ttl_millis();
      if (!evicted->oldest_millis || !ttl_millis) continue;
      const int64_t expires = *evicted->oldest_millis + *ttl_millis;
      outcome.next_due_millis =
          std::min(outcome.next_due_millis, std::max(expires, now) + interval_millis);
    }
    if (events != 0) {
      outcome.message = fmt::format("Removed {} old events", events);
      KDB_RETURN_IF_ERROR(ReclaimTableSpace(store, bytes, context));
    }
    return outcome;
  };
  return type;
}

}  // namespace kalamdb::jobs
