#include "engine/inline_pace.h"

#include <algorithm>

namespace kalamdb::engine {
namespace {

constexpr InlineLimits kUsual = {
    .units = 1280 << 10, .planned_bytes = 16 << 10, .transaction_bytes = 4 << 10};
constexpr InlineLimits kShort = {
    .units = 128 << 10, .planned_bytes = 512, .transaction_bytes = 512};

// Microseconds. Shorter statements cost nothing: they are what I/O threads are for.
constexpr int64_t kFree = 100;
// Long statements may take 1/kParts of the time,
constexpr int64_t kParts = 5;
// and this many microseconds in one burst.
constexpr int64_t kAtOnce = 5'000;

}  // namespace

const InlineLimits& InlinePace::LimitsAt(int64_t now) const {
  return debt_paid_at_.load(std::memory_order_relaxed) - now > kAtOnce * kParts ? kShort : kUsual;
}

void InlinePace::Note(int64_t began, int64_t ended) {
  const int64_t took = ended - began;
  if (took <= kFree) return;
  int64_t before = debt_paid_at_.load(std::memory_order_relaxed);
  while (!debt_paid_at_.compare_exchange_weak(before, std::max(before, began) + took * kParts,
                                              std::memory_order_relaxed)) {
  }
}

}  // namespace kalamdb::engine
