// Limits the work of a statement on an I/O thread, where the thread's other connections wait for
// it.
//
// One statement of a millisecond delays nobody, but sixty that arrive together do. So slow
// statements draw on one shared allowance. While the allowance is used up, I/O threads run only
// short statements. Workers, which share their time fairly between accounts, run the rest.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>

namespace kalamdb::engine {

// A statement that exceeds these limits starts again on a worker thread.
struct InlineLimits {
  uint64_t units;            // of planning and of running, each (base/work_meter.h)
  size_t planned_bytes;      // of a text that is not planned yet
  size_t transaction_bytes;  // of the text of a whole transaction
};

// Thread-safe.
class InlinePace {
 public:
  // Times in microseconds of the monotonic clock.
  [[nodiscard]] const InlineLimits& LimitsAt(int64_t now) const;
  // Records that a statement occupied an I/O thread for this time.
  void Note(int64_t began, int64_t ended);

 private:
  // When the time used so far will have been paid back to the allowance.
  std::atomic<int64_t> debt_paid_at_{0};
};

}  // namespace kalamdb::engine
