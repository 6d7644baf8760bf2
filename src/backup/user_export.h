// EXPORT USER DATA: a ZIP archive with the rows that an account has in USER tables, as Parquet. An
// account has one archive at a time, for a week at most: exports/<account>/<time>.zip below the
// data path.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "backup/zip_file.h"
#include "base/clock.h"
#include "catalog/catalog.h"
#include "cold/file_replicas.h"
#include "cold/segment_files.h"
#include "cold/storages.h"
#include "jobs/job.h"
#include "jobs/job_record.h"
#include "jobs/jobs.h"
#include "storage/data_directory.h"
#include "storage/hot_store.h"

namespace kalamdb::backup {

// Not owned; all outlive the jobs.
struct ExportSource {
  storage::HotStore* store = nullptr;
  catalog::Catalog* catalog = nullptr;
  cold::SegmentFiles* files = nullptr;
  const Clock* clock = nullptr;
  storage::DataDirectory data;
  cold::FileReplicas* replicas = nullptr;  // null: this server is alone
  cold::Storages* storages = nullptr;
};

jobs::JobRequest ExportOf(std::string_view user, int64_t unix_millis);
void RegisterExportJobs(jobs::Jobs* jobs, const ExportSource& source);

struct ExportOfUser {
  std::string user, id;
};
// Whose export a job is; nothing when it is another kind of job.
std::optional<ExportOfUser> ExportOfJob(const jobs::JobRecord& job);

// Nothing when there is no archive (any more), or only the part of it that a former leader has sent.
// `id` may be any text.
std::optional<WholeZip> FindExport(const storage::DataDirectory& data,
                                   const ExportOfUser& exported);
// Deletes the archive of an account.
Status RemoveExport(const storage::DataDirectory& data, cold::FileReplicas* replicas,
                    std::string_view user);

}  // namespace kalamdb::backup
