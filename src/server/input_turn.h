// One read can bring thousands of requests. A connection works on them for a turn, keeps the rest,
// and yields (Stream::Yield). Whatever a request costs, others then wait for few of them.
#pragma once

#include <cstdint>

#include "base/clock.h"

namespace kalamdb::server {

class InputTurn {
 public:
  explicit InputTurn(const Clock* clock) : clock_(*clock) {}

  // Call it between two pieces of input. The time starts at the first call, so a connection with a
  // single request never reads the clock.
  bool Over() {
    const int64_t now = clock_.MonotonicMicros();
    if (end_ == 0) end_ = now + kMicros;
    return now > end_;
  }

 private:
  static constexpr int64_t kMicros = 50;

  const Clock& clock_;
  int64_t end_ = 0;
};

}  // namespace kalamdb::server
