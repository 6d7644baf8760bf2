// See stop_token.h.
#include "base/stop_token.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>

namespace kalamdb {

void StopToken::LimitTime(const Clock* clock, uint64_t seconds) {
  clock_ = seconds == 0 ? nullptr : clock;
  seconds_ = seconds;
  if (clock_ == nullptr) return;
  constexpr int64_t kMicros = 1'000'000;
  const int64_t now = clock_->MonotonicMicros();
  // Far enough from the end of the numbers for whatever is added later.
  const auto most =
      static_cast<uint64_t>((std::numeric_limits<int64_t>::max() / 2 - now) / kMicros);
  deadline_micros_ = now + static_cast<int64_t>(std::min(seconds, most)) * kMicros;
}

void StopToken::LimitForClient(const Clock* clock, uint32_t millis) {
  const int64_t deadline = clock->MonotonicMicros() + int64_t{millis} * 1000;
  if (clock_ != nullptr && deadline >= deadline_micros_) return;
  clock_ = clock;
  seconds_ = 0;
  deadline_micros_ = deadline;
}

Status StopToken::Check() const {
  if (stopping_ != nullptr && stopping_->load(std::memory_order_relaxed)) {
    return {ErrorCode::kUnavailable, "the server is shutting down"};
  }
  if (gone_ != nullptr && gone_->load(std::memory_order_relaxed)) {
    return {ErrorCode::kUnavailable, "the client has gone"};
  }
  if (killed_ != nullptr && killed_->load(std::memory_order_relaxed)) {
    return {ErrorCode::kTimeout, "the statement was ended by KILL STATEMENT"};
  }
  if (clock_ != nullptr &&
      clock_->MonotonicMicros() >= deadline_micros_.load(std::memory_order_relaxed)) {
    if (seconds_ == 0) return {ErrorCode::kTimeout, "the statement exceeded statement_timeout"};
    return {ErrorCode::kTimeout,
            fmt::format("the statement exceeded execution.handler_timeout_seconds ({})", seconds_)};
  }
  return other_ == nullptr ? Status::Ok() : other_->Check();
}

}  // namespace kalamdb
