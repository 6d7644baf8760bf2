// Divides the time of an I/O thread between requests and a burst of changes for WebSockets.
//
// A burst that has gone on for a millisecond lets requests go first for as long as they are
// frequent; then four milliseconds belong to them, one to the WebSockets, and so on. Otherwise the
// WebSockets have it all, and a request waits for one slice at most. Times are monotonic
// microseconds.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

namespace kalamdb::server {

class FanOutShare {
 public:
  // Nothing waits for WebSockets.
  void Idle() { burst_since_ = yields_until_ = 0; }
  // Whether somebody waits, and a request is worth noting.
  [[nodiscard]] bool bursting() const { return burst_since_ != 0; }
  // A request came, or was answered.
  void NoteRequest(int64_t now);
  // Something waits for WebSockets: whether it goes on waiting.
  [[nodiscard]] bool Yields(int64_t now);
  // What Yields said last.
  [[nodiscard]] bool yielding() const { return yields_until_ != 0; }

  static constexpr int64_t kBurstMicros = 1000;
  static constexpr int64_t kRequestShareMicros = 4000;
  static constexpr int64_t kFanOutShareMicros = 1000;
  // Requests are frequent when this many arrive or are answered within kRequestMicros. With fewer,
  // the thread would sleep through most of the reserved time.
  static constexpr int kFrequentNotes = 6;
  static constexpr int64_t kRequestMicros = 1000;

 private:
  int64_t burst_since_ = 0;   // 0: no burst
  int64_t yields_until_ = 0;  // 0: the requests' time has not begun
  int64_t fan_out_until_ = 0;
  int64_t frequent_until_ = 0;
  std::array<int64_t, kFrequentNotes - 1> notes_{};  // the times of the last ones, as a ring
  size_t oldest_note_ = 0;
};

}  // namespace kalamdb::server
