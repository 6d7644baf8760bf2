#include "storage/small_files.h"

#include <algorithm>

namespace kalamdb::storage {
namespace {

constexpr size_t kLeastFilesOfRun = 8;
// Of all runs together.
constexpr size_t kMostFilesOfRuns = 256;

bool OtherLevelsOverlap(const rocksdb::ColumnFamilyMetaData& family, int own,
                        const std::string& first_key, const std::string& last_key) {
  const auto overlaps = [&](const rocksdb::SstFileMetaData& file) {
    return file.smallestkey <= last_key && first_key <= file.largestkey;
  };
  return std::ranges::any_of(family.levels, [&](const rocksdb::LevelMetaData& level) {
    return level.level != own && std::ranges::any_of(level.files, overlaps);
  });
}

}  // namespace

std::vector<FileRun> RunsOfSmallFiles(const rocksdb::ColumnFamilyMetaData& family,
                                      const MergeRule& rule, const std::set<uint64_t>& left_alone) {
  std::vector<FileRun> runs;
  uint64_t all_bytes = 0;
  size_t all_files = 0;
  for (const rocksdb::LevelMetaData& level : family.levels) {
    if (level.level == 0) continue;  // its files overlap, and RocksDB bounds their number
    for (size_t first = 0, end = 0; first < level.files.size(); first = std::max(end, first + 1)) {
      uint64_t bytes = 0;
      for (end = first; end < level.files.size(); bytes += level.files[end++].size) {
        const bool is_full =
            all_bytes + bytes >= rule.most_bytes || all_files + end - first >= kMostFilesOfRuns;
        const rocksdb::SstFileMetaData& file = level.files[end];
        if (is_full || file.size >= rule.small_file_bytes ||
            left_alone.contains(file.file_number) || file.being_compacted ||
            OtherLevelsOverlap(family, level.level, level.files[first].smallestkey,
                               file.largestkey)) {
          break;
        }
      }
      if (end - first < kLeastFilesOfRun || bytes < rule.least_bytes) continue;
      runs.push_back({level.files[first].smallestkey, level.files[end - 1].largestkey});
      all_bytes += bytes;
      all_files += end - first;
    }
  }
  return runs;
}

}  // namespace kalamdb::storage
