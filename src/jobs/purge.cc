#include "jobs/purge.h"

#include <fmt/format.h>

#include <memory>

#include "jobs/reclaim.h"
#include "shard/purge_queue.h"
#include "shard/purger.h"

namespace kalamdb::jobs {
namespace {

// Gives back what the run left in files, and the queue's own part that it worked off.
Status ReclaimPurged(storage::HotStore* store, const shard::Purged& purged,
                     const JobContext& context) {
  KDB_RETURN_IF_ERROR(ReclaimTableSpace(store, purged.bytes, context));
  storage::ReclaimRequest request;
  request.ranges = {{storage::Family::kSeqs, shard::PurgeQueueBegin(), purged.worked_off}};
  request.deleted_by = store->LastWrite();
  return ReclaimNowOrLater(store, request, context);
}

}  // namespace

RecurringType PurgeType(storage::HotStore* store, catalog::Catalog* catalog,
                        shard::CommandExecutor* executor, const Clock* clock,
                        const shard::RetentionRules& rules) {
  auto purger = std::make_shared<shard::Purger>(store, catalog, executor, rules);
  RecurringType type;
  type.name = "retention";
  type.prefix = "RT";
  type.parameters = "{}";
  type.run = [=](JobContext& context) -> Result<RecurringOutcome> {
    KDB_RETURN_IF_ERROR(purger->QueueOldTombstones(context.stopped));
    shard::Purged purged;
    while (!context.stopped) {
      KDB_ASSIGN_OR_RETURN(const size_t entries, purger->Step(clock->WallMillis(), &purged));
      if (entries == 0) break;
    }
    RecurringOutcome outcome;
    if (purged.rows != 0) {
      outcome.message = fmt::format("Removed {} deleted rows for good", purged.rows);
      KDB_RETURN_IF_ERROR(ReclaimPurged(store, purged, context));
    }
    KDB_ASSIGN_OR_RETURN(const auto next, purger->NextDue());
    if (next) outcome.next_due_millis = *next;
    return outcome;
  };
  return type;
}

}  // namespace kalamdb::jobs
