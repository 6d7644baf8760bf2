#include "jobs/late_reclaims.h"

#include <algorithm>
#include <utility>

#include "jobs/reclaim.h"

namespace kalamdb::jobs {

int64_t LateReclaims::Add(storage::ReclaimRequest request) {
  const std::lock_guard lock(mutex_);
  const auto [place, is_new] = waiting_.try_emplace(request.ranges.front().begin);
  if (!is_new) {
    request.at_most_bytes +=
        std::min(place->second.at_most_bytes, UINT64_MAX - request.at_most_bytes);
  }
  place->second = std::move(request);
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
    const auto unread = std::ranges::find_if(
        waiting_, [this](const auto& w) { return !store_->IsReadBefore(w.second.deleted_by); });
    if (unread == waiting_.end()) return RecurringOutcome{{}, clock_->WallMillis() + kPauseMillis};
    storage::ReclaimRequest request = std::move(waiting_.extract(unread).mapped());
    lock.unlock();
    KDB_RETURN_IF_ERROR(Reclaim(store_, std::move(request), context).status());
  }
}

}  // namespace kalamdb::jobs
