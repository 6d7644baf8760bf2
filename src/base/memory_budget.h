// Memory that statements, or bodies of requests, may hold together: each has a bound, but many run.
#pragma once

#include <atomic>
#include <cstdint>
#include <string>
#include <utility>

#include "base/error_words.h"
#include "base/status.h"

namespace kalamdb {

// How much larger than its text a usual INSERT of many rows is while it is parsed and bound. The
// bound on request bodies leaves room for that.
inline constexpr uint64_t kParsedSizeFactor = 20;

// Thread-safe.
class MemoryBudget {
 public:
  // If `all` is given, this budget is a part of `all` and leaves `reserved` bytes of it to others.
  explicit MemoryBudget(uint64_t limit, MemoryBudget* all = nullptr, uint64_t reserved = 0)
      : limit_(limit), all_(all), reserved_(reserved) {}
  // Takes nothing and returns false if fewer than `reserved` bytes would remain for others.
  [[nodiscard]] bool Take(uint64_t bytes, uint64_t reserved = 0) {
    const bool fits =
        taken_.fetch_add(bytes, std::memory_order_relaxed) + bytes <= limit_ - reserved;
    if (fits && (all_ == nullptr || all_->Take(bytes, reserved_))) return true;
    taken_.fetch_sub(bytes, std::memory_order_relaxed);
    return false;
  }
  void Give(uint64_t bytes) {
    taken_.fetch_sub(bytes, std::memory_order_relaxed);
    if (all_ != nullptr) all_->Give(bytes);
  }
  [[nodiscard]] uint64_t limit() const { return limit_; }
  [[nodiscard]] uint64_t taken() const { return taken_.load(std::memory_order_relaxed); }

 private:
  const uint64_t limit_;
  MemoryBudget* const all_;
  const uint64_t reserved_;
  std::atomic<uint64_t> taken_{0};
};

// The error of a statement that finds the budget used up by others.
inline Status OutOfMemory() {
  return {ErrorCode::kUnavailable, "the statements at work hold too much memory; retry"};
}

// One holder's part of a budget; the destructor gives it back. Up to kFreeBytes are not counted, so
// that ordinary statements neither touch the budget nor fail when others have used it up.
class MemoryClaim {
 public:
  static constexpr uint64_t kFreeBytes = 1 << 20;

  // A null `budget` is no bound. The first `step` bytes are free, and the claim grows in such
  // steps. Holders that are many and live long need a small one.
  explicit MemoryClaim(MemoryBudget* budget = nullptr, uint64_t step = kFreeBytes)
      : budget_(budget), step_(step) {}
  MemoryClaim(MemoryClaim&& other) noexcept
      : budget_(other.budget_), step_(other.step_), held_(std::exchange(other.held_, 0)) {}
  MemoryClaim& operator=(MemoryClaim&& other) noexcept {
    if (this == &other) return *this;
    Release();
    budget_ = other.budget_;
    step_ = other.step_;
    held_ = std::exchange(other.held_, 0);
    return *this;
  }
  ~MemoryClaim() { Release(); }

  // Whether the holder may have `bytes` in all. When not, it keeps what it has.
  [[nodiscard]] bool Hold(uint64_t bytes) {
    if (bytes <= held_ || bytes <= step_ || budget_ == nullptr) return true;
    const uint64_t more = RoundUp(bytes) - held_;
    if (!budget_->Take(more)) return false;
    held_ += more;
    return true;
  }
  // The error after Hold(bytes) has failed. It asks for a retry only if one can succeed.
  [[nodiscard]] Status Refusal(uint64_t bytes) const {
    if (budget_ == nullptr || RoundUp(bytes) <= budget_->limit()) return OutOfMemory();
    return LimitExceeded(std::string(error_words::kNeverFits));
  }
  // Like Hold, but returns the error of Refusal.
  Status Require(uint64_t bytes) { return Hold(bytes) ? Status() : Refusal(bytes); }
  void Release() {
    if (held_ != 0) budget_->Give(std::exchange(held_, 0));
  }

 private:
  [[nodiscard]] uint64_t RoundUp(uint64_t bytes) const {
    return (bytes + step_ - 1) / step_ * step_;
  }

  MemoryBudget* budget_;
  uint64_t step_;
  uint64_t held_ = 0;
};

}  // namespace kalamdb
