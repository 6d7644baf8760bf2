// What the server writes about itself and forgets after a while: the audit log, dba.stats and
// finished jobs.
#pragma once

#include "jobs/jobs.h"
#include "shard/executor.h"
#include "system/sources.h"

namespace kalamdb::system {

// Call it before the jobs start. All sources are needed; `sources` and `executor` outlive the jobs'
// work.
void RegisterRetention(const SystemSources& sources, shard::CommandExecutor* executor,
                       jobs::Jobs* jobs);

}  // namespace kalamdb::system
