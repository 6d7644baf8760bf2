// The jobs behind BACKUP DATABASE and RESTORE DATABASE.
#pragma once

#include <string>

#include "backup/backup.h"
#include "jobs/job.h"
#include "jobs/jobs.h"

namespace kalamdb::backup {

jobs::JobRequest BackupTo(std::string_view directory);
jobs::JobRequest RestoreFrom(std::string_view directory);

void RegisterBackupJobs(jobs::Jobs* jobs, const BackupSource& source);

}  // namespace kalamdb::backup
