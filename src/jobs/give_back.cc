#include "jobs/give_back.h"

#include <charconv>
#include <string>
#include <utility>

#include "storage/keys.h"

namespace kalamdb::jobs {

using storage::Family;

Status GiveBack(storage::HotStore* store, const std::map<TableId, uint64_t>& removed,
                std::atomic<bool>* stopped) {
  // At least this part of a table's files has to be gone.
  constexpr uint64_t kWorthwhilePart = 4;
  storage::ReclaimRequest request;
  request.deleted_by = store->LastWrite();
  request.stopped = stopped;
  for (const auto& [table, bytes] : removed) {
    const std::string begin = storage::TablePrefix(table);
    const std::string end = storage::TablePrefix(table + 1);
    request.ranges.clear();
    for (const Family family : storage::kFamiliesOfTables)
      request.ranges.push_back({family, begin, end});
    request.at_most_bytes = bytes * kWorthwhilePart;
    KDB_RETURN_IF_ERROR(store->Reclaim(request).status());
  }
  return {};
}

Result<std::optional<uint64_t>> GiveBackUnread(storage::HotStore* store,
                                               storage::ReclaimRequest request,
                                               JobContext* context) {
  std::string& progress = context->progress;
  if (progress.empty()) progress = std::to_string(store->LastWrite());
  std::from_chars(progress.data(), progress.data() + progress.size(), request.deleted_by);
  request.stopped = &context->stopped;
  KDB_ASSIGN_OR_RETURN(const storage::Reclaimed reclaimed, store->Reclaim(request));
  return reclaimed.waits ? std::nullopt : std::optional(reclaimed.bytes);
}

JobOutcome AwaitReaders() {
  constexpr int64_t kPauseMillis = 1000;
  return JobOutcome::Again(kPauseMillis);
}

}  // namespace kalamdb::jobs
