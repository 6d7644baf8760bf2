// Decides whether the commit thread waits for more commands before it begins a batch
// (docs/decisions/066-a-batch-waits-for-its-senders.md). Internal to this room.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

namespace kalamdb::shard {

// Not thread-safe.
class CommitDelay {
 public:
  using Micros = std::chrono::microseconds;
  // A timer cannot measure a shorter wait, and so fast a disk gains nothing from it.
  static constexpr Micros kShortest{100};
  static constexpr Micros kLongest{2000};
  // While waits fail, one batch in so many still tries. That keeps them out of the 99th percentile.
  static constexpr uint32_t kMostSkipped = 256;

  // The next batch begins when the queue holds `commands`, or after `longest`.
  struct Wait {
    size_t commands = 0;  // 0: it begins at once
    Micros longest{0};
  };

  // A batch took `duration` to become durable. Its `answered` senders may now send again, and
  // `queued` commands have arrived meanwhile.
  Wait AfterBatch(Micros duration, size_t answered, size_t queued);
  // Reports how a wait ended.
  void AfterWait(bool all_arrived);

 private:
  Micros usual_duration_{0};  // a moving average
  uint32_t penalty_ = 0;      // batches that the next failure skips, in eighths
  uint32_t skips_left_ = 0;
};

}  // namespace kalamdb::shard
