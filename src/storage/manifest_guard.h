// Notices a manifest of RocksDB that has lost its end. Internal to this room.
//
// RocksDB takes a cut, or a damaged length of a record, for a write that a crash interrupted. It
// would open an older state without a word, and delete the table files of the newer one. So after
// each sync of a manifest, the file SYNCED_MANIFEST gets its name and its length in bytes:
//
//   MANIFEST-000005 1234
//
// That file is not synced. If it is missing or unreadable, or names another manifest, nothing is
// checked.
#pragma once

#include <rocksdb/file_system.h>

#include <memory>
#include <string>

#include "base/status.h"

namespace kalamdb::storage {

// A file system that passes everything on to `target`, and writes SYNCED_MANIFEST.
std::shared_ptr<rocksdb::FileSystem> GuardManifests(std::shared_ptr<rocksdb::FileSystem> target,
                                                    std::string directory);

// Call it before the store opens. kStorage: records that were on the disk cannot be read.
Status CheckManifest(rocksdb::FileSystem* files, const std::string& directory);

}  // namespace kalamdb::storage
