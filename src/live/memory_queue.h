// The sessions of one I/O thread that wait for room in the SendMemory, in the order in which they
// began to wait (docs/decisions/048-one-bound-for-unsent-bytes.md). Nothing signals that room, so
// the queue looks for it after each pause. Everything runs with the loop's lock held.
#pragma once

#include <cstdint>
#include <vector>

namespace kalamdb::live {

class LiveSession;
class LoopHub;

class MemoryQueue {
 public:
  explicit MemoryQueue(LoopHub* hub) : hub_(*hub) {}

  // Calls LiveSession::OnMemory once, when there is room and earlier sessions have had their turn.
  void Add(LiveSession* session);
  void Remove(LiveSession* session);

 private:
  void PollSoon();
  void Poll();

  LoopHub& hub_;
  std::vector<LiveSession*> waiting_;  // the first has waited longest
  bool polls_ = false;
  int64_t next_drop_micros_ = 0;  // of slow readers
};

}  // namespace kalamdb::live
