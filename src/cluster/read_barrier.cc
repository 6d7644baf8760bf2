#include "cluster/read_barrier.h"

#include <vector>

namespace kalamdb::cluster {

void ReadBarrier::Add(int64_t now, std::function<void()> done) {
  const std::lock_guard lock(mutex_);
  waits_.push_back({now, kUnknown, std::move(done)});
  any_ = asks_ = true;
}

void ReadBarrier::OnLeader(int64_t confirms, uint64_t committed) {
  if (!any_) return;
  const std::lock_guard lock(mutex_);
  for (Wait& wait : waits_) {
    if (wait.entry == kUnknown && wait.since <= confirms) wait.entry = committed;
  }
}

void ReadBarrier::OnApplied(uint64_t applied) {
  if (!any_) return;
  std::vector<std::function<void()>> ended;
  {
    const std::lock_guard lock(mutex_);
    for (; !waits_.empty() && waits_.front().entry <= applied; waits_.pop_front()) {
      ended.push_back(std::move(waits_.front().done));
    }
    any_ = !waits_.empty();
  }
  for (const auto& done : ended) done();
}

void ReadBarrier::Clear() {
  const std::lock_guard lock(mutex_);
  waits_.clear();
  any_ = false;
}

}  // namespace kalamdb::cluster
