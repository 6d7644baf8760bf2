// Writes a copy of the whole database, taken from the running server at one moment. A second backup
// into the same directory copies only what is new, and takes the place of the first once it is
// complete. backup_format.h describes the directory.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "base/clock.h"
#include "base/stop_token.h"
#include "catalog/catalog.h"
#include "cold/storages.h"
#include "storage/data_directory.h"
#include "storage/hot_store.h"

namespace kalamdb::backup {

struct BackupSource {
  storage::HotStore* store = nullptr;
  catalog::Catalog* catalog = nullptr;
  cold::Storages* storages = nullptr;
  const Clock* clock = nullptr;
  storage::DataDirectory data;
  const std::atomic<bool>* stopping = nullptr;  // of the server; may be null
  std::function<Result<bool>(const std::string& user)> is_erased_account;
  int64_t node_id = 1;  // of the machine that gets the backup
};

// Returns the size of the backup in bytes. No flush, compaction or file collection may run
// meanwhile. `may_complete` is asked before the new copy takes the place of the former one.
Result<uint64_t> WriteBackup(const BackupSource& source, const std::string& directory,
                             const StopToken& stop, const std::function<bool()>& may_complete);

}  // namespace kalamdb::backup
