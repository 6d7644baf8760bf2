// A copy of an open store. RocksDB's own checkpoint would read the padding of a log while records
// overwrite it, and it remembers every log that it has ever seen. Internal to this room.
#pragma once

#include <rocksdb/db.h>

#include <string>

#include "base/status.h"
#include "base/stop_token.h"
#include "storage/log_ledger.h"

namespace kalamdb::storage {

// Creates `directory` and syncs its contents; removes it after an error. Writes continue meanwhile.
// `former`, `stop`: as in HotStore::Checkpoint.
Status WriteCheckpoint(rocksdb::DB* db, LogLedger* ledger, const std::string& directory,
                       const std::string& former, const StopToken* stop);

}  // namespace kalamdb::storage
