// Finds small table files that are worth merging. Internal to this room.
//
// A flush before an erasure, or when the server becomes idle, writes a small file. If its keys lie
// between those of other files, RocksDB moves it down unchanged and never merges it. Each such file
// would cost a descriptor and memory for good.
#pragma once

#include <rocksdb/metadata.h>

#include <string>
#include <vector>

namespace kalamdb::storage {

struct FileRun {
  std::string first_key, last_key;
};

// Long runs of small neighbours, a few MiB together. No file of another level has keys within a run,
// so its compaction rewrites nothing else.
std::vector<FileRun> RunsOfSmallFiles(const rocksdb::ColumnFamilyMetaData& family);

}  // namespace kalamdb::storage
