// Threads that each do one piece of work, and are waited for together.
#pragma once

#include <condition_variable>
#include <functional>
#include <list>
#include <mutex>
#include <thread>

#include "client/timeouts.h"

namespace kalamdb::mcp {

// One thread owns it and calls it.
class Threads {
 public:
  explicit Threads(size_t most) : most_(most) {}
  // Waits for all of them.
  ~Threads();

  // Returns false when `most` threads are running already, or the system cannot start another.
  bool Start(std::function<void()> work);
  // Returns when none runs, at the latest at the deadline.
  void AwaitAll(client::Deadline deadline);

 private:
  struct Entry {
    std::thread thread;
    bool done = false;
  };

  const size_t most_;
  std::mutex mutex_;
  std::condition_variable finished_;
  std::list<Entry> entries_;
};

}  // namespace kalamdb::mcp
