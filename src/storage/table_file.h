// Checks one of RocksDB's table files, outside of any store.
#pragma once

#include <string>

#include "base/status.h"

namespace kalamdb::storage {

// Reads the whole file. kCorruption: a block does not match the checksum that it was written with.
Status VerifyTableFile(const std::string& path);

}  // namespace kalamdb::storage
