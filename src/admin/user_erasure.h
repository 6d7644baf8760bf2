// The job behind DROP USER ... CASCADE: erases everything that an account owned, so that nothing of
// it is left on the disk.
#pragma once

#include <string_view>

#include "admin/deps.h"
#include "jobs/job.h"
#include "jobs/jobs.h"

namespace kalamdb::admin {

// `user` is dropped already.
jobs::JobRequest ErasureOf(std::string_view user);

// What `deps` points to outlives the job; `deps` itself need not.
jobs::JobType ErasureType(const Deps& deps);

}  // namespace kalamdb::admin
