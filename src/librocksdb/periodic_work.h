// Keeps RocksDB from waking the process up while nothing happens.
#pragma once

#include <rocksdb/options.h>

namespace kalamdb::storage {

// No timer of RocksDB's runs in this process.
void DisablePeriodicWork(rocksdb::DBOptions* options);

}  // namespace kalamdb::storage
