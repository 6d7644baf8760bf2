// Spreads the bytes for a node that catches up over time, so that clients hardly notice them
// (docs/decisions/088-a-returning-node-is-paced.md).
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

namespace kalamdb::cluster {

// Not thread-safe.
class CatchUpPace {
 public:
  using Time = std::chrono::steady_clock::time_point;

  static constexpr size_t kSmallestPiece = 64 << 10;
  // Heartbeats wait behind a pause, also behind that of one very large entry.
  static constexpr std::chrono::milliseconds kLongestPause{25};

  explicit CatchUpPace(size_t largest_piece) : largest_piece_(largest_piece) {}

  // 0: no limit.
  void SetRate(uint64_t bytes_per_second);
  [[nodiscard]] bool limits() const { return rate_ != 0; }
  // So many more bytes pass without a pause. The log grows meanwhile, and the node has to gain on it.
  void Allow(uint64_t bytes);
  // How many bytes to send at once. Pieces stay small while they can reach the rate, and grow on a
  // link with long round trips.
  [[nodiscard]] size_t piece_bytes() const { return rate_ == 0 ? largest_piece_ : piece_; }
  // Counts a piece, and returns how long its sender has to pause.
  std::chrono::microseconds Spend(size_t bytes, Time now);

 private:
  const size_t largest_piece_;
  uint64_t rate_ = 0;
  uint64_t allowed_ = 0;
  size_t piece_ = kSmallestPiece;
  Time due_;  // when the rate has paid for all pieces so far
};

}  // namespace kalamdb::cluster
