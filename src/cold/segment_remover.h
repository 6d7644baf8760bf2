// Removes the segments of tables and owners that are gone.
#pragma once

#include <string>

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

}  // namespace kalamdb::cold
