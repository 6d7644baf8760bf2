// Removes the uploaded files and the segments of tables and owners that are gone.
#pragma once

#include <string>
#include <vector>

#include "cold/storages.h"
#include "cold/uploads.h"
#include "jobs/job.h"
#include "shard/executor.h"
#include "storage/hot_store.h"

namespace kalamdb::cold {

// Not owned.
struct RemovalDeps {
  const storage::HotStore* store = nullptr;
  Storages* storages = nullptr;
  shard::CommandExecutor* executor = nullptr;
  Uploads* uploads = nullptr;  // may be null
};

// For both: the job holds its FileLease, and nobody may flush these parts any more. One storage
// that fails does not keep the files in the others. They are safe to call again after a failure.
// False: another job has taken the lease, so await it and call again.

// Of the tables with ids from `first` to `last`.
Result<bool> RemoveFilesOfTables(const RemovalDeps& deps, TableId first, TableId last,
                                 const jobs::JobContext& job);
// Of the owner's parts in `scopes` (storage::OwnerPrefix) and in dropped tables, whose clean-up may
// never end. A query that still reads them fails. kRetry: an upload is under way.
Result<bool> RemoveFilesOfOwner(const RemovalDeps& deps, const std::string& owner,
                                std::vector<std::string> scopes, const jobs::JobContext& job);

// The ids, in order, of tables that have segments or uploaded files and are not in the committed
// catalog: their clean-up has not ended, or a transaction is still creating them.
Result<std::vector<TableId>> DroppedTablesWithFiles(const storage::HotStore& store);

}  // namespace kalamdb::cold
