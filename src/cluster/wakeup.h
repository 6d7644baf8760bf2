// Lets the thread of a node sleep until its next work is due, or until another thread has some.
#pragma once

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <mutex>

#include "base/clock.h"

namespace kalamdb::cluster {

// Thread-safe, but only one thread sleeps. It takes no other lock under its own. Times are
// milliseconds of the monotonic clock.
class Wakeup {
 public:
  // Ends the current sleep, or else the next one.
  void Wake() {
    {
      const std::lock_guard lock(mutex_);
      woken_ = true;
    }
    Notify();
  }
  // Ends all sleep for good.
  void Stop() {
    {
      const std::lock_guard lock(mutex_);
      stopped_ = true;
    }
    Notify();
  }
  // True: the thread would sleep beyond `due`, so the caller has to call Notify. A later time needs
  // no notice: the thread finds it when its sleep ends.
  [[nodiscard]] bool SetDue(int64_t due) {
    const std::lock_guard lock(mutex_);
    due_ = due;
    if (due >= sleeps_until_) return false;
    sleeps_until_ = due;
    return true;
  }
  void Notify() { changed_.notify_one(); }

  // False: Stop was called.
  [[nodiscard]] bool Sleep(const Clock& clock) {
    const auto now = [&clock] { return clock.MonotonicMicros() / 1000; };
    std::unique_lock lock(mutex_);
    while (!stopped_ && !woken_ && now() < due_) {
      sleeps_until_ = due_;
      changed_.wait_for(lock, std::chrono::milliseconds(due_ - now()));
    }
    woken_ = false;
    return !stopped_;
  }

 private:
  std::mutex mutex_;
  std::condition_variable changed_;
  // --- under mutex_
  int64_t due_ = 0;
  int64_t sleeps_until_ = 0;  // when the thread looks at `due_` again
  bool woken_ = false;
  bool stopped_ = false;
};

}  // namespace kalamdb::cluster
