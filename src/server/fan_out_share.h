// Divides the time of an I/O thread between requests and a burst of changes for WebSockets.
//
// After a burst has lasted one millisecond, requests go first for as long as they are frequent:
// they get four milliseconds, the WebSockets one, and so on. Otherwise the WebSockets get all the
// time, and a request waits for one slice at most. Times are monotonic microseconds.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

namespace kalamdb::server {

class FanOutShare {
 public:
  // Call it when no WebSocket output is waiting.
  void Idle() { burst_since_ = yields_until_ = 0; }
  // Whether WebSocket output is waiting; only then do requests need to be noted.
  [[nodiscard]] bool bursting() const { return burst_since_ != 0; }
  // A request came, or was answered.
  void NoteRequest(int64_t now);
  // Call it when WebSocket output is waiting. True: it has to wait longer.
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
