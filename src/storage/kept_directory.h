// A file system that opens the store's directory once, and hands that out from then on. Internal to
// this room.
//
// RocksDB opens the directory again for a new column family, after it has recorded the family. If
// that fails, for want of a descriptor, the family can be neither used nor made until a restart.
#pragma once

#include <rocksdb/file_system.h>

#include <memory>
#include <string>

namespace kalamdb::storage {

// `directory` exists. All else is passed on to `target`. Thread-safe.
std::shared_ptr<rocksdb::FileSystem> KeepDirectoryOpen(std::shared_ptr<rocksdb::FileSystem> target,
                                                       std::string directory);

}  // namespace kalamdb::storage
