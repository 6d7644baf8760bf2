// Merges small table files. Internal to this room.
//
// A flush before an erasure, or when the server becomes idle, writes a small file. If its keys lie
// between those of other files, RocksDB moves it down unchanged and never merges it. Each such file
// would cost a descriptor and memory for good.
#pragma once

#include <rocksdb/db.h>

namespace kalamdb::storage {

// Rewrites long runs of small neighbours within their level, a few MiB at most, on this thread.
// RocksDB itself reports a failure of the disk, and the next call tries again.
void MergeSmallFilesOf(rocksdb::DB* db, rocksdb::ColumnFamilyHandle* family);

}  // namespace kalamdb::storage
