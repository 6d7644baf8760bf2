#include "cluster/catch_up_pace.h"

#include <algorithm>

namespace kalamdb::cluster {

void CatchUpPace::SetRate(uint64_t bytes_per_second) {
  rate_ = bytes_per_second;
  if (rate_ == 0) allowed_ = 0;
}

void CatchUpPace::Allow(uint64_t bytes) {
  if (rate_ != 0) allowed_ += bytes;
}

std::chrono::microseconds CatchUpPace::Spend(size_t bytes, Time now) {
  using std::chrono::microseconds;
  // Later pieces make up for a pause that was cut short, by this much at most.
  constexpr std::chrono::milliseconds kLongestDebt{250};
  if (rate_ == 0) return {};
  const uint64_t free = std::min<uint64_t>(allowed_, bytes);
  allowed_ -= free;
  const microseconds cost((bytes - free) * 1'000'000 / rate_);
  const auto early = std::chrono::duration_cast<microseconds>(due_ + cost - now);
  due_ = now + std::clamp<microseconds>(early, {}, kLongestDebt);
  if (early > cost / 2) {
    piece_ = std::max(piece_ / 2, kSmallestPiece);
  } else if (early.count() <= 0 && bytes > piece_ / 2) {
    piece_ = std::min(piece_ * 2, largest_piece_);
  }
  return std::clamp<microseconds>(early, {}, kLongestPause);
}

}  // namespace kalamdb::cluster
