// The job behind DROP USER ... CASCADE: erases everything that an account owned, so that nothing of
// it is left on the disk.
#pragma once

#include <string_view>

#include "engine/deps.h"
#include "jobs/job.h"
#include "jobs/jobs.h"

namespace kalamdb::engine {

// `user` is dropped already.
jobs::JobRequest ErasureOf(std::string_view user);

// What `deps` points to outlives the job; `deps` itself need not.
jobs::JobType ErasureType(const EngineDeps& deps);

}  // namespace kalamdb::engine
