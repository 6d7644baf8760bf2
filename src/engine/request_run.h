// Runs any request on a worker: its statements one after the other, each to its end
// (statement_runner.h).
#pragma once

#include "engine/call.h"

namespace kalamdb::engine {

// Queues the call, or fails it if there is no room for it. Never blocks.
void RunOnWorker(const CallPtr& call);

}  // namespace kalamdb::engine
