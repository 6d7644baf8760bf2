// The lock that lets one change of the catalog be prepared and committed at a time.
#pragma once

#include <atomic>
#include <mutex>
#include <thread>

namespace kalamdb::catalog {

// A mutex that knows its holder, so that the code that commits can refuse a caller without it.
class DdlLock {
 public:
  void lock() {
    mutex_.lock();
    holder_.store(std::this_thread::get_id(), std::memory_order_relaxed);
  }
  void unlock() {
    holder_.store({}, std::memory_order_relaxed);
    mutex_.unlock();
  }
  [[nodiscard]] bool HeldByThisThread() const {
    return holder_.load(std::memory_order_relaxed) == std::this_thread::get_id();
  }

 private:
  std::mutex mutex_;
  std::atomic<std::thread::id> holder_;
};

}  // namespace kalamdb::catalog
