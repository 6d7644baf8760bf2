// Runs a request that is one whole transaction of a few short statements on the I/O thread.
#pragma once

#include <cstdint>

#include "engine/call.h"

namespace kalamdb::engine {

// True: the call waits for its commit. False: nothing has taken effect, and a worker has to run the
// request. `units` is the budget of all its statements together.
bool TryShortTransaction(const CallPtr& call, uint64_t units);

}  // namespace kalamdb::engine
