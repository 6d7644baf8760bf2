// Tells the work for a request to end early: its time is over, the server stops, or nobody waits
// for the answer any more. Cancellation is cooperative: the working code checks the token.
#pragma once

#include <atomic>
#include <cstdint>

#include "base/clock.h"
#include "base/status.h"

namespace kalamdb {

// Set up by one thread, then read by any. All pointers that the token is given must outlive it.
class StopToken {
 public:
  // A new token stops nothing until one of the functions below is called.
  StopToken() = default;

  // Sets the deadline to `seconds` from now; 0 means no limit.
  void LimitTime(const Clock* clock, uint64_t seconds);
  // The client allows less time than the server.
  void LimitForClient(const Clock* clock, uint32_t millis);
  void WatchServer(const std::atomic<bool>* stopping) { stopping_ = stopping; }
  void WatchClient(const std::atomic<bool>* gone) { gone_ = gone; }
  // Null: nobody can end it by hand.
  void WatchKill(const std::atomic<bool>* killed) { killed_ = killed; }
  // This token also stops when `other` stops. `other` may be null.
  void Join(const StopToken* other) { other_ = other; }

  // Moves the deadline by the time that the work had to wait for others. Only the working thread
  // calls it.
  void Extend(int64_t micros) { deadline_micros_.fetch_add(micros, std::memory_order_relaxed); }

  // OK while the work may go on. kTimeout, or kUnavailable when the server stops or the client has
  // gone. Costs two loads and a look at the clock.
  [[nodiscard]] Status Check() const;

 private:
  const Clock* clock_ = nullptr;  // null: no limit
  std::atomic<int64_t> deadline_micros_{0};
  uint64_t seconds_ = 0;  // 0: the limit is the client's
  const std::atomic<bool>* stopping_ = nullptr;
  const std::atomic<bool>* gone_ = nullptr;
  const std::atomic<bool>* killed_ = nullptr;
  const StopToken* other_ = nullptr;
};

// Looks at a token once in a while, for a loop over rows.
class StopProbe {
 public:
  // `token` may be null: then nothing ends the loop.
  explicit StopProbe(const StopToken* token) : token_(token) {}

  // Call it once per row. The check is rare enough to cost almost nothing, and frequent enough for
  // rows that take a millisecond each.
  Status Step() {
    if (token_ == nullptr || ++steps_ % kStepsPerCheck != 0) return Status::Ok();
    return token_->Check();
  }

  static constexpr uint32_t kStepsPerCheck = 64;

 private:
  const StopToken* token_;
  uint32_t steps_ = 0;
};

}  // namespace kalamdb
