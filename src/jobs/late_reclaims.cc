#include "jobs/late_reclaims.h"

#include <algorithm>
#include <utility>

#include "jobs/reclaim.h"

namespace kalamdb::jobs {

int64_t LateReclaims::Add(storage::ReclaimRequest request) {
  const std::lock_guard lock(mutex_);
  const auto [place, is_new] = waiting_.try_emplace(request.ranges.front().begin);
  Waiting& waiting = place->second;
  waiting.newest_deleted_by = std::max(waiting.newest_deleted_by, request.deleted_by);
  if (!is_new) {
    request.deleted_by = std::min(request.deleted_by, waiting.request.deleted_by);
    request.at_most_bytes +=
        std::min(waiting.request.at_most_bytes, UINT64_MAX - request.at_most_bytes);
  }
  waiting.request = std::move(request);
  return clock_->WallMillis() + kPauseMillis;
}

RecurringType LateReclaims::Type() {
  return {.name = "cleanup",
          .prefix = "CL",
          .parameters = "{}",
          .run = [this](JobContext& context) { return Run(context); },
          .round_millis = 1000};
}

Result<RecurringOutcome> LateReclaims::Run(const JobContext& context) {
  for (;;) {
    std::unique_lock lock(mutex_);
    if (waiting_.empty()) return RecurringOutcome();
    const auto unread = std::ranges::find_if(waiting_, [this](const auto& w) {
      return !store_->IsReadBefore(w.second.request.deleted_by);
    });
    if (unread == waiting_.end()) return RecurringOutcome{{}, clock_->WallMillis() + kPauseMillis};
    auto [request, newest] = std::move(waiting_.extract(unread).mapped());
    lock.unlock();
    const bool frees_all = !store_->IsReadBefore(newest);
    const Status freed = Reclaim(store_, request, context).status();
    request.deleted_by = newest;
    if (!frees_all || IsTransient(freed.code())) Add(std::move(request));
    KDB_RETURN_IF_ERROR(freed);
  }
}

}  // namespace kalamdb::jobs
