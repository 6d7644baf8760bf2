// Copies of the whole database, taken from the running server at one moment, and putting them back.
//
//   BACKUP             written last. Its lines: the version; which copy is the backup; the server
//                      that made it; then size and quoted name of each file of that copy; then the
//                      word "checksums", and CRC-32 and quoted name of each file
//   copy-<n>/FORMAT    as in the data directory
//   copy-<n>/rocksdb/  a checkpoint of the store
//   copy-<n>/storage/  the segments and uploaded files that it names, by the id of their storage
//
// A second backup into the same directory copies only what is new, and takes the place of the first
// once it is complete. RESTORE puts a copy into the data directory; the next start begins with it
// (AdoptRestored), and puts files of other storages than `local` back to these
// (Storages::ReturnRestored).
#pragma once

#include <cstdint>
#include <string>

#include "base/clock.h"
#include "base/stop_token.h"
#include "catalog/catalog.h"
#include "cold/storages.h"
#include "storage/hot_store.h"

namespace kalamdb::cold {

struct BackupSource {
  storage::HotStore* store = nullptr;
  catalog::Catalog* catalog = nullptr;
  Storages* storages = nullptr;
  const Clock* clock = nullptr;
  std::string data_path;
};

// Returns the size of the backup in bytes. No flush, compaction or file collection may run
// meanwhile.
Result<uint64_t> WriteBackup(const BackupSource& source, const std::string& directory,
                             const StopToken& stop);

// kNotFound, or kInvalidOperation when no backup was ever completed in `directory`.
Status CheckBackup(const std::string& directory);
// Copies the backup to the place where AdoptRestored looks for it. `now_seconds`: Unix time.
// kInvalidOperation: a file of the backup is missing, or has changed.
Status StageBackup(const std::string& directory, const std::string& data_path, int64_t now_seconds,
                   const StopToken& stop);

[[nodiscard]] bool IsRestoreStaged(const std::string& data_path);
// Before the store is opened: puts a staged backup in the place of the data, which goes to
// before-restore/; an earlier directory of that name gets a number. Returns whether there was one.
// Until FinishRestore, each further call finishes what is left and returns true.
Result<bool> AdoptRestored(const std::string& data_path);
// Call it when the store has recorded the restore, and before any job runs.
Status FinishRestore(const std::string& data_path);
// Before the store is opened: keeps the data as it is, for somebody who goes back to an earlier
// version. Returns the directory's name below `data_path`: `name`, with a number where that is
// taken.
Result<std::string> KeepData(const std::string& data_path, const std::string& name);
// The lowest file number that new segments may use, so that they do not reuse the names of files
// written after the backup. 0: nothing was restored.
uint64_t FirstSegmentNumber(const std::string& data_path);

}  // namespace kalamdb::cold
