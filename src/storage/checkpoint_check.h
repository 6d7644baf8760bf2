// Finds damage in the files of a checkpoint (HotStore::Checkpoint), without opening it as a store.
#pragma once

#include <string>

#include "base/status.h"
#include "base/stop_token.h"

namespace kalamdb::storage {

// Reads the table files, the logs and the manifest in `directory`. kCorruption: one of them does
// not match the checksums that it was written with. `stop` may be null.
Status VerifyCheckpoint(const std::string& directory, const StopToken* stop);

}  // namespace kalamdb::storage
