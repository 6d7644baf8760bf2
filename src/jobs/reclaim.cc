#include "jobs/reclaim.h"

#include <algorithm>
#include <string>
#include <utility>

#include "jobs/reclaim_progress.h"
#include "storage/keys.h"

namespace kalamdb::jobs {

using storage::Family;

Result<storage::Reclaimed> Reclaim(storage::HotStore* store, storage::ReclaimRequest request,
                                   const JobContext& context) {
  request.stopped = &context.stopped;
  KDB_ASSIGN_OR_RETURN(const storage::Reclaimed reclaimed, store->Reclaim(request));
  // A closed or thorough request is always passed on: an earlier attempt may have freed the space
  // here.
  const bool worthwhile = reclaimed.bytes != 0 || request.closed || request.thorough;
  if (context.reclaim_on_replicas && !reclaimed.waits && worthwhile) {
    KDB_RETURN_IF_ERROR(context.reclaim_on_replicas(context.id, request));
  }
  return reclaimed;
}

Status ReclaimNowOrLater(storage::HotStore* store, const storage::ReclaimRequest& request,
                         const JobContext& context) {
  KDB_ASSIGN_OR_RETURN(const storage::Reclaimed reclaimed, Reclaim(store, request, context));
  if (reclaimed.waits && context.reclaim_later) context.reclaim_later(request);
  return {};
}

Status ReclaimTableSpace(storage::HotStore* store, const std::map<TableId, uint64_t>& removed,
                         const JobContext& context) {
  // At least this part of a table's files has to be gone.
  constexpr uint64_t kWorthwhilePart = 4;
  storage::ReclaimRequest request;
  request.deleted_by = store->LastWrite();
  for (const auto& [table, bytes] : removed) {
    const std::string begin = storage::TablePrefix(table);
    const std::string end = storage::TablePrefix(table + 1);
    request.ranges.clear();
    for (const Family family : storage::kFamiliesOfTables)
      request.ranges.push_back({family, begin, end});
    request.at_most_bytes = bytes * kWorthwhilePart;
    KDB_RETURN_IF_ERROR(ReclaimNowOrLater(store, request, context));
  }
  return {};
}

Result<std::optional<uint64_t>> ReclaimWhenUnread(storage::HotStore* store,
                                                  storage::ReclaimRequest request,
                                                  JobContext* context) {
  ReclaimProgress progress = ReclaimProgress::Parse(context->progress);
  // Each store of a cluster numbers its own writes, and another leader may have begun this job.
  request.deleted_by = std::min(progress.deleted_by.value_or(UINT64_MAX), store->LastWrite());
  progress.deleted_by = request.deleted_by;
  context->progress = progress.Text();
  KDB_ASSIGN_OR_RETURN(const storage::Reclaimed reclaimed,
                       Reclaim(store, std::move(request), *context));
  return reclaimed.waits ? std::nullopt : std::optional(reclaimed.bytes);
}

JobOutcome AwaitReaders() {
  constexpr int64_t kPauseMillis = 1000;
  return JobOutcome::Again(kPauseMillis);
}

}  // namespace kalamdb::jobs
