// Notices when the wall clock goes back or jumps ahead, and tells the operator what follows.
#pragma once

#include <atomic>
#include <cstdint>
#include <optional>

#include "base/clock.h"
#include "base/logging.h"

namespace kalamdb::shard {

class ClockWatch {
 public:
  // `last_millis`: the time of the newest commit. The clock may have gone back since.
  ClockWatch(const Clock* clock, Logger* log, int64_t last_millis)
      : clock_(clock), log_(log), wall_millis_(last_millis) {}

  // Only the commit thread calls it, after each batch.
  void Check();

  [[nodiscard]] uint64_t regressions() const {
    return regressions_.load(std::memory_order_relaxed);
  }
  [[nodiscard]] uint64_t leaps() const { return leaps_.load(std::memory_order_relaxed); }

 private:
  const Clock* clock_;
  Logger* log_;
  // At the last check.
  int64_t wall_millis_;
  std::optional<int64_t> monotonic_millis_;
  std::atomic<uint64_t> regressions_{0}, leaps_{0};
};

}  // namespace kalamdb::shard
