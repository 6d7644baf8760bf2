// EXPORT USER DATA: a ZIP archive with the rows that an account has in USER tables, as Parquet. An
// account has one archive at a time, for a week at most: exports/<account>/<time>.zip below the
// data path.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/clock.h"
#include "catalog/catalog.h"
#include "cold/file_replicas.h"
#include "cold/segment_files.h"
#include "jobs/job.h"
#include "jobs/job_record.h"
#include "jobs/jobs.h"
#include "storage/hot_store.h"

namespace kalamdb::cold {

class Storages;

// Not owned; all outlive the jobs.
struct ExportSource {
  storage::HotStore* store = nullptr;
  catalog::Catalog* catalog = nullptr;
  SegmentFiles* files = nullptr;
  const Clock* clock = nullptr;
  std::string data_path;
  FileReplicas* replicas = nullptr;  // null: this server is alone
  Storages* storages = nullptr;
};

jobs::JobRequest ExportOf(std::string_view user, int64_t unix_millis);
void RegisterExportJobs(jobs::Jobs* jobs, const ExportSource& source);

struct ExportOfUser {
  std::string user, id;
};
// Whose export a job is; nothing when it is another kind of job.
std::optional<ExportOfUser> ExportOfJob(const jobs::JobRecord& job);

// The archive; empty when there is none (any more). `id` may be any text.
std::string ExportPath(const std::string& data_path, const ExportOfUser& exported);
// Deletes the archive of an account.
Status RemoveExport(const std::string& data_path, FileReplicas* replicas, std::string_view user);

}  // namespace kalamdb::cold
