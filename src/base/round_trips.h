// Spaces out pieces of work that are sent before the earlier ones are answered
// (docs/decisions/092-records-in-flight.md).
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>

namespace kalamdb {

// Not thread-safe.
class RoundTrips {
 public:
  using Micros = std::chrono::microseconds;
  // Each piece costs a sync and several wake-ups, so pieces keep this distance.
  static constexpr Micros kLeastSpacing{1000};
  // The pieces that share a round trip. Work waits for the next piece half of their distance.
  static constexpr int kPieces = 16;
  // The bound for unanswered pieces. It leaves room for a round trip that is longer than usual.
  static constexpr size_t kMostInFlight = 2 * kPieces;
  // The bound for their bytes. It limits the leader's memory beside a node that is slow or paused,
  // and the time for which later work waits behind them.
  static constexpr size_t kMostBytesInFlight = 1 << 20;

  // An answer came after this time.
  void Note(Micros time) {
    time = std::min(time, kLongest);
    usual_ = shortest_ == Micros::max() ? time : usual_ + (time - usual_) / 8;
    shortest_ = std::min(shortest_, time);
  }
  // The time between two pieces if the other side works on them together.
  [[nodiscard]] Micros spacing() const { return std::max(kLeastSpacing, usual_ / kPieces); }
  // The same if it works on one after the other. What a round trip takes beyond the shortest one
  // counts as that work, so that no queue grows in front of a slow disk.
  [[nodiscard]] Micros serial_spacing() const {
    return std::max(spacing(), usual_ - std::min(usual_, shortest_));
  }
  // Whether the way itself takes so long that sending ahead saves time.
  [[nodiscard]] bool is_far() const {
    return shortest_ >= kLeastSpacing && shortest_ != Micros::max();
  }

 private:
  // One very slow answer must not space out the pieces for long.
  static constexpr Micros kLongest{500'000};

  Micros usual_{0};                  // a moving average
  Micros shortest_ = Micros::max();  // until the first answer
};

}  // namespace kalamdb
