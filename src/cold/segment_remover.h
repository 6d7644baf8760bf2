// Removes the segments of tables and owners that are gone.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "cold/storages.h"
#include "shard/executor.h"
#include "storage/hot_store.h"

namespace kalamdb::cold {

// Deletes the directories, and then the records, of all parts with a scope (storage::OwnerPrefix)
// in [begin, end). Nobody may read or flush these parts any more. Safe to call again after an
// interruption.
Status RemoveSegments(const storage::HotStore& store, Storages* storages,
                      shard::CommandExecutor* executor, const std::string& begin,
                      const std::string& end, const StopToken& stop);

// Deletes the directories in which files of this owner, in any table, wait for the FileCollector,
// and the files that an interrupted flush has begun.
// The rules of RemoveSegments apply. It goes on with the other storages when one fails.
Status RemoveOldFiles(const storage::HotStore& store, Storages* storages,
                      shard::CommandExecutor* executor, std::string_view owner,
                      const StopToken& stop);

// The ids, in order, of tables that have segments or uploaded files and are not in the committed
// catalog: their clean-up has not ended, or a transaction is still creating them.
Result<std::vector<TableId>> DroppedTablesWithFiles(const storage::HotStore& store);

}  // namespace kalamdb::cold
