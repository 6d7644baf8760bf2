// Finished threads are joined when the next one starts.
#include "mcp/threads.h"

#include <algorithm>
#include <cstdio>
#include <system_error>

namespace kalamdb::mcp {

Threads::~Threads() {
  for (Entry& entry : entries_) entry.thread.join();
}

bool Threads::Start(std::function<void()> work) {
  const std::lock_guard lock(mutex_);
  entries_.remove_if([](Entry& entry) {
    if (entry.done) entry.thread.join();
    return entry.done;
  });
  if (entries_.size() >= most_) return false;
  Entry& entry = entries_.emplace_back();
  try {
    entry.thread = std::thread([this, &entry, work = std::move(work)]() mutable {
      try {
        work();
      } catch (const std::exception& e) {
        std::fprintf(stderr, "kalam mcp: %s\n", e.what());
      }
      work = nullptr;
      const std::lock_guard inner(mutex_);
      entry.done = true;
      finished_.notify_all();
    });
  } catch (const std::system_error&) {
    entries_.pop_back();
    return false;
  }
  return true;
}

void Threads::AwaitAll(client::Deadline deadline) {
  std::unique_lock lock(mutex_);
  finished_.wait_until(lock, deadline, [this] {
    return std::all_of(entries_.begin(), entries_.end(), [](const Entry& e) { return e.done; });
  });
}

}  // namespace kalamdb::mcp
