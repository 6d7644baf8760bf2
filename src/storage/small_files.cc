#include "storage/small_files.h"

#include <algorithm>
#include <utility>

namespace kalamdb::storage {
namespace {

constexpr uint64_t kSmallFileBytes = 256 << 10;
constexpr size_t kLeastFilesOfRun = 8;
// Of all runs together.
constexpr uint64_t kMostBytesOfRuns = 4 << 20;
constexpr size_t kMostFilesOfRuns = 256;

bool OtherLevelsOverlap(const rocksdb::ColumnFamilyMetaData& family, int own, const FileRun& run) {
  const auto overlaps = [&](const rocksdb::SstFileMetaData& file) {
    return file.smallestkey <= run.last_key && run.first_key <= file.largestkey;
  };
  return std::ranges::any_of(family.levels, [&](const rocksdb::LevelMetaData& level) {
    return level.level != own && std::ranges::any_of(level.files, overlaps);
  });
}

}  // namespace

std::vector<FileRun> RunsOfSmallFiles(const rocksdb::ColumnFamilyMetaData& family) {
  std::vector<FileRun> runs;
  uint64_t all_bytes = 0;
  size_t all_files = 0;
  for (const rocksdb::LevelMetaData& level : family.levels) {
    if (level.level == 0) continue;  // its files overlap, and RocksDB bounds their number
    for (size_t first = 0, end = 0; first < level.files.size(); first = std::max(end, first + 1)) {
      uint64_t bytes = 0;
      for (end = first; end < level.files.size(); bytes += level.files[end++].size) {
        const bool is_full =
            all_bytes + bytes >= kMostBytesOfRuns || all_files + end - first >= kMostFilesOfRuns;
        const rocksdb::SstFileMetaData& file = level.files[end];
        if (is_full || file.size >= kSmallFileBytes || file.being_compacted) break;
      }
      if (end - first < kLeastFilesOfRun) continue;
      FileRun run{level.files[first].smallestkey, level.files[end - 1].largestkey};
      if (OtherLevelsOverlap(family, level.level, run)) continue;
      runs.push_back(std::move(run));
      all_bytes += bytes;
      all_files += end - first;
    }
  }
  return runs;
}

}  // namespace kalamdb::storage
