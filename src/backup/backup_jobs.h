// The jobs behind BACKUP DATABASE and RESTORE DATABASE.
#pragma once

#include <string>

#include "backup/backup.h"
#include "cold/flush_job.h"
#include "jobs/job.h"
#include "jobs/jobs.h"

namespace kalamdb::backup {

jobs::JobRequest BackupTo(std::string_view directory);
jobs::JobRequest RestoreFrom(std::string_view directory);

// `flush_jobs` outlives the jobs, and writes the manifests after a restore. It is null in a
// build that has no segments.
void RegisterBackupJobs(jobs::Jobs* jobs, const BackupSource& source, cold::FlushJobs* flush_jobs);

}  // namespace kalamdb::backup
