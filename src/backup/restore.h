// Puts a backup in the place of the data. RESTORE copies it into the data directory; the next start
// begins with it (AdoptRestored), and puts files of other storages than `local` back to these
// (cold::Storages::ReturnRestored).
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "base/status.h"
#include "base/stop_token.h"
#include "storage/data_directory.h"

namespace kalamdb::backup {

// kNotFound, or kInvalidOperation when no backup was ever completed in `directory`.
Status CheckBackup(const std::string& directory);
// Copies the backup to the place where AdoptRestored looks for it. `now_seconds`: Unix time.
// kInvalidOperation: a file of the backup is missing, or has changed.
// `may_complete` is asked before the step after which the next start adopts the copy.
Status StageBackup(const std::string& directory, const storage::DataDirectory& data,
                   int64_t now_seconds, const StopToken& stop,
                   const std::function<bool()>& may_complete);

Result<bool> IsRestoreStaged(const storage::DataDirectory& data);
// Before the store is opened, unless IsRestoreStaged: deletes what an interrupted restore has left.
Status RemovePartialRestore(const storage::DataDirectory& data);
// Before the store is opened, if IsRestoreStaged: puts the backup in the place of the data, which
// goes to before-restore/; an earlier directory of that name gets a number. Until FinishRestore,
// the backup counts as staged, and each further call finishes what is left.
Status AdoptRestored(const storage::DataDirectory& data);
// Call it when the store has recorded the restore, and before any job runs.
Status FinishRestore(const storage::DataDirectory& data);
// Before the store is opened: keeps the data as it is, for somebody who goes back to an earlier
// version. Returns the directory's name below `data`: `name`, with a number where that is
// taken.
Result<std::string> KeepData(const storage::DataDirectory& data, const std::string& name);
// The lowest file number that new segments may use, so that they do not reuse the names of files
// written after the backup. 0: nothing was restored.
Result<uint64_t> FirstSegmentNumber(const storage::DataDirectory& data);

}  // namespace kalamdb::backup
