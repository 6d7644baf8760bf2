// On a follower: waits until the store has all that the cluster had committed at some moment.
#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <mutex>

namespace kalamdb::cluster {

// A wait first learns the leader's commit index, from a message that the leader wrote no earlier
// than the millisecond in which the wait began. It ends when that entry is applied. Thread-safe.
// Times are those of Envelope::stamp.
class ReadBarrier {
 public:
  // `done` runs within OnApplied, and must not block.
  void Add(int64_t now, std::function<void()> done);
  // The leader had committed so much when it had seen this node's message of time `confirms`.
  void OnLeader(int64_t confirms, uint64_t committed);
  void OnApplied(uint64_t applied);
  // Whether a wait has begun since the last call, so that the leader should be asked.
  bool TakeQuestion() { return asks_.exchange(false); }
  // Drops all waits without calling them.
  void Clear();

 private:
  struct Wait {
    int64_t since;
    uint64_t entry;  // kUnknown until the leader has told it
    std::function<void()> done;
  };
  static constexpr uint64_t kUnknown = UINT64_MAX;

  std::atomic<bool> any_ = false;  // saves the lock
  std::atomic<bool> asks_ = false;
  std::mutex mutex_;
  std::deque<Wait> waits_;  // under mutex_; oldest first
};

}  // namespace kalamdb::cluster
