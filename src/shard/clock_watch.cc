#include "shard/clock_watch.h"

#include <utility>

namespace kalamdb::shard {
namespace {

// A clock that is corrected in small steps goes back by less than this.
constexpr int64_t kHarmlessMillis = 1000;
constexpr int64_t kLeapMillis = 60'000;

}  // namespace

void ClockWatch::Check() {
  const int64_t now = clock_->WallMillis();
  const int64_t advanced = now - std::exchange(wall_millis_, now);
  const int64_t monotonic = clock_->MonotonicMicros() / 1000;
  const std::optional<int64_t> before = std::exchange(monotonic_millis_, monotonic);
  if (const int64_t leap = before ? advanced - (monotonic - *before) : 0; leap >= kLeapMillis) {
    leaps_.fetch_add(1, std::memory_order_relaxed);
    log_->Warn("shard",
               "the clock jumped ahead by {} s, or the machine was suspended for so long: tokens "
               "expire and old rows are removed by the new time",
               leap / 1000);
  }
  if (-advanced < kHarmlessMillis) return;
  regressions_.fetch_add(1, std::memory_order_relaxed);
  log_->Warn("shard",
             "the clock went back by {} s: versions of rows go on from the last one; tokens that "
             "were issued meanwhile are refused",
             -advanced / 1000);
}

}  // namespace kalamdb::shard
