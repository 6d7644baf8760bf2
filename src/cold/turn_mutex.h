// A mutex whose holder knows that others wait, so that long work in many steps can give way.
#pragma once

#include <atomic>
#include <chrono>
#include <mutex>

namespace kalamdb::cold {

// As std::timed_mutex.
class TurnMutex {
 public:
  void lock() {
    if (try_lock()) return;
    mutex_.lock();
  }
  bool try_lock() {
    if (mutex_.try_lock()) return true;
    asked_ = Clock::now().time_since_epoch().count();
    return false;
  }
  template <typename Rep, typename Period>
  bool try_lock_for(const std::chrono::duration<Rep, Period>& time) {
    return try_lock() || mutex_.try_lock_for(time);
  }
  void unlock() { mutex_.unlock(); }

  // Whether another thread tried to lock it within the last second. A time is kept because threads
  // that poll with try_lock wait in no queue.
  [[nodiscard]] bool wanted() const {
    const Clock::time_point asked{Clock::duration(asked_.load())};
    return Clock::now() - asked < std::chrono::seconds(1);
  }

 private:
  using Clock = std::chrono::steady_clock;
  std::timed_mutex mutex_;
  std::atomic<Clock::rep> asked_{Clock::time_point::min().time_since_epoch().count() / 2};
};

}  // namespace kalamdb::cold
