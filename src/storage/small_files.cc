#include "storage/small_files.h"

#include <string>
#include <vector>

#include "base/process_memory.h"

namespace kalamdb::storage {
namespace {

constexpr uint64_t kSmallFileBytes = 256 << 10;
constexpr size_t kLeastFilesOfRun = 8;
// What one call may rewrite.
constexpr uint64_t kMostMergedBytes = 4 << 20;
constexpr size_t kMostMergedFiles = 256;

}  // namespace

void MergeSmallFilesOf(rocksdb::DB* db, rocksdb::ColumnFamilyHandle* family) {
  rocksdb::ColumnFamilyMetaData all;
  db->GetColumnFamilyMetaData(family, &all);
  rocksdb::CompactionOptions options;
  options.compression = rocksdb::kDisableCompressionOption;  // means: that of the family
  uint64_t merged_bytes = 0;
  size_t merged_files = 0;
  for (const rocksdb::LevelMetaData& level : all.levels) {
    if (level.level == 0) continue;  // its files overlap, and RocksDB bounds their number
    for (auto file = level.files.begin(); file != level.files.end();) {
      std::vector<std::string> run;
      uint64_t bytes = 0;
      for (;
           file != level.files.end() && file->size < kSmallFileBytes && !file->being_compacted &&
           merged_bytes + bytes < kMostMergedBytes && merged_files + run.size() < kMostMergedFiles;
           ++file) {
        run.push_back(file->name);
        bytes += file->size;
      }
      if (run.empty()) ++file;
      if (run.size() < kLeastFilesOfRun) continue;
      const rocksdb::Status merged = db->CompactFiles(options, family, run, level.level);
      ExpectLastingObjects(false);  // no listener hears that this kind of compaction has ended
      if (!merged.ok()) return;
      merged_bytes += bytes;
      merged_files += run.size();
    }
  }
}

}  // namespace kalamdb::storage
