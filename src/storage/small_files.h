// Finds small table files that are worth merging. Internal to this room.
//
// If the keys of a flushed memtable lie between those of other files, RocksDB moves its file down
// unchanged and never merges it. Each such file would cost a descriptor and memory for good. Once
// there are more than may be open, most point reads would open one.
#pragma once

#include <rocksdb/metadata.h>

#include <set>
#include <string>
#include <vector>

namespace kalamdb::storage {

struct FileRun {
  std::string first_key, last_key;
};

struct MergeRule {
  uint64_t small_file_bytes;
  uint64_t least_bytes;  // of one run
  uint64_t most_bytes;   // of all runs together
};
// A flush before an erasure, or when the server becomes idle, writes a tiny file.
inline constexpr MergeRule kTinyFiles{256 << 10, 0, 4 << 20};
// A table whose keys ascend gets a file for each memtable.
inline constexpr MergeRule kFilesOfMemtables{3 << 20, 1 << 20, 64 << 20};

// Long runs of small neighbours. No file of another level has keys within a run, so its compaction
// rewrites nothing else. `left_alone`: numbers of files that no run may have.
std::vector<FileRun> RunsOfSmallFiles(const rocksdb::ColumnFamilyMetaData& family,
                                      const MergeRule& rule, const std::set<uint64_t>& left_alone);

}  // namespace kalamdb::storage
