// The job behind DROP TABLE, DROP NAMESPACE and TRUNCATE: these statements hide the rows at once,
// and the job frees their disk space as soon as no query reads them any more.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "catalog/table.h"
#include "jobs/job.h"
#include "jobs/jobs.h"
#include "storage/hot_store.h"

namespace kalamdb::jobs {

// `operation`: drop_table or truncate. The table's id is in no catalog once the job is committed.
JobRequest CleanupOfTable(std::string_view operation, const catalog::TableInfo& table);
// Likewise for all tables of a dropped namespace; at least one.
JobRequest CleanupOfNamespace(std::string_view ns, std::vector<TableId> tables);

// Deletes what the tables with ids from `first` to `last` have in files. It is called with the
// job's FileLease. False: it has lost the lease, and is called again.
using RemoveFiles = std::function<Result<bool>(TableId first, TableId last, const JobContext& job)>;
JobType CleanupType(storage::HotStore* store, RemoveFiles remove_files);
// At each start: repeats the clean-ups that were killed or have failed. `dropped` returns the ids of
// dropped tables that still have files.
RecurringType LostCleanupsType(Jobs* jobs, std::function<Result<std::vector<TableId>>()> dropped);

}  // namespace kalamdb::jobs
