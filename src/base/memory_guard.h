// Keeps the process's anonymous memory within a budget: tells the code that admits work how much is
// left, and asks for caches to be released before memory runs out.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <utility>

#include "base/clock.h"
#include "base/process_memory.h"
#include "base/status.h"

namespace kalamdb {

class MemoryGuard {
 public:
  enum class Room : uint8_t {
    kPlenty,
    // Writes wait for flushes. New sessions and subscriptions are refused: they stay, and would
    // crowd out statements.
    kEnough,
    kLittle,  // statements that may take much are refused
    kNone     // all statements are refused
  };

  // `shed` is called when memory begins to get short, on the thread that calls Check, and must pass
  // the work to another thread. `caches` asks it to release caches as well as the free heap, and is
  // true at most once a second.
  MemoryGuard(uint64_t budget, std::function<void(bool caches)> shed)
      : budget_(budget), shed_(std::move(shed)) {}

  // Thread-safe; asks the system every few milliseconds at most. `now_micros`: monotonic.
  Room Check(int64_t now_micros) {
    int64_t next = next_check_micros_.load(std::memory_order_relaxed);
    if (now_micros >= next &&
        next_check_micros_.compare_exchange_strong(next, now_micros + kPeriodMicros)) {
      const uint64_t used = ReadAnonymousBytes();
      if (used == 0) return room_.load(std::memory_order_relaxed);  // no descriptor was free to ask
      room_.store(used > budget_ / 32 * 31   ? Room::kNone
                  : used > budget_ / 8 * 7   ? Room::kLittle
                  : used > budget_ / 16 * 13 ? Room::kEnough
                                             : Room::kPlenty,
                  std::memory_order_relaxed);
      if (used > budget_ / 2 && now_micros >= next_trim_micros_) {
        next_trim_micros_ = now_micros + kTrimMicros;
        const bool caches = now_micros >= next_shed_micros_;
        if (caches) next_shed_micros_ = now_micros + kShedMicros;
        shed_(caches);
      }
    }
    return room_.load(std::memory_order_relaxed);
  }
  // Whether new sessions and subscriptions are refused. `guard` is null without a budget.
  static bool IsShort(MemoryGuard* guard, const Clock& clock) {
    return guard != nullptr && guard->Check(clock.MonotonicMicros()) != Room::kPlenty;
  }
  // The same as of the last Check; it costs nothing.
  [[nodiscard]] bool was_short() const {
    return room_.load(std::memory_order_relaxed) != Room::kPlenty;
  }
  static Status Refusal() {
    return {ErrorCode::kUnavailable,
            "the server has used up the memory that it may take (memory.budget); retry"};
  }

 private:
  static constexpr int64_t kPeriodMicros = 2000, kTrimMicros = 50'000, kShedMicros = 1'000'000;

  const uint64_t budget_;
  const std::function<void(bool caches)> shed_;
  std::atomic<int64_t> next_check_micros_{0};
  std::atomic<int64_t> next_trim_micros_{0}, next_shed_micros_{0};
  std::atomic<Room> room_{Room::kPlenty};
};

}  // namespace kalamdb
