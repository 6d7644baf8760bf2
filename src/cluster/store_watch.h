// Notices that this node's store hangs, by timing the steps of the commit thread and the opening
// of the next server.
#pragma once

#include <algorithm>
#include <atomic>
#include <chrono>
#include <condition_variable>
#include <mutex>

#include "cluster/progress.h"

namespace kalamdb::cluster {

// Thread-safe, but only one thread waits. Times are milliseconds.
class StoreWatch {
 public:
  void BeginStep(int64_t now) { Set(now); }
  void EndStep() { Set(kIdle); }
  [[nodiscard]] bool Hangs(int64_t now) const { return now - kMostStalledMillis > step_since_; }

  // The opening lasts from the first AskForServer to OnServing. OnOpening reports progress. The
  // caller serializes these three.
  void AskForServer(int64_t now) { opens_since_ = std::min(opens_since_.load(), now); }
  void OnOpening(int64_t now) { opens_since_ = now; }
  void OnServing() { opens_since_ = kIdle; }
  [[nodiscard]] bool OpeningHangs(int64_t now) const {
    return now - kMostStalledMillis > opens_since_;
  }

  // Waits for the end of the step that is running now. False: it has not ended.
  bool WaitForStep(std::chrono::milliseconds most) {
    std::unique_lock lock(mutex_);
    awaited_ = true;
    const int64_t step = step_since_;
    const bool ended =
        step == kIdle || changed_.wait_for(lock, most, [&] { return step_since_ != step; });
    awaited_ = false;
    return ended;
  }

 private:
  static constexpr int64_t kIdle = INT64_MAX;

  void Set(int64_t since) {
    step_since_ = since;
    if (!awaited_) return;
    const std::lock_guard lock(mutex_);
    changed_.notify_one();
  }

  std::atomic<int64_t> step_since_ = kIdle, opens_since_ = kIdle;
  std::atomic<bool> awaited_ = false;  // saves the commit thread the lock
  std::mutex mutex_;
  std::condition_variable changed_;
};

}  // namespace kalamdb::cluster
