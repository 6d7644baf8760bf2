// Runs a short request on the I/O thread that received it: one statement with a plan, the end of a
// transaction, or a whole transaction (docs/decisions/004-inline-and-workers.md).
//
// Each step (statement_steps.h) runs within a budget, and the commit is asynchronous. This
// file decides only what is short. It refuses nothing itself.
#pragma once

#include "engine/call.h"
#include "engine/inline_pace.h"

namespace kalamdb::engine {

// False: nothing has taken effect, and a worker has to run the request from its beginning. True:
// the call is answered, or waits for its commit. If the writer sends that command back, the call
// moves to a worker by itself.
bool TryInline(const CallPtr& call, const InlineLimits& limits);

}  // namespace kalamdb::engine
