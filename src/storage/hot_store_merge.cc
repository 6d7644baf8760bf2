// How a HotStore merges the small table files that RocksDB would keep for ever (small_files.h).
//
// Not with RocksDB's CompactFiles: after a failed write of the MANIFEST, that deletes a file which
// the MANIFEST may name.
#include <rocksdb/perf_context.h>

#include "storage/hot_store_impl.h"
#include "storage/long_keys.h"
#include "storage/small_files.h"

namespace kalamdb::storage {
namespace {

// A merge needs room for a copy of its files, and the rest of a disk belongs to writes.
constexpr uint64_t kLeastFreeBytesToMerge = 4 * kFilesOfMemtables.most_bytes;

// Deletions of single keys count too.
bool MemtablesHaveKeysOf(const FileRun& run, rocksdb::DB* db, rocksdb::ColumnFamilyHandle* family) {
  const std::string behind = run.last_key + '\0';
  const rocksdb::Slice upper = ToSlice(behind);
  rocksdb::ReadOptions read;
  read.read_tier = rocksdb::kMemtableTier;
  read.iterate_upper_bound = &upper;
  const std::unique_ptr<rocksdb::Iterator> keys(db->NewIterator(read, family));
  const rocksdb::PerfContext& counts = *rocksdb::get_perf_context();
  const uint64_t deletions = counts.internal_delete_skipped_count;
  keys->Seek(run.first_key);
  return keys->Valid() || counts.internal_delete_skipped_count != deletions;
}

// Adds the numbers of the run's files that no merge can make larger. False: that adds none.
bool AddFullFiles(const FileRun& run, rocksdb::DB* db, rocksdb::ColumnFamilyHandle* family,
                  std::set<uint64_t>* numbers) {
  const rocksdb::Range keys(ToSlice(run.first_key), ToSlice(run.last_key));
  rocksdb::TablePropertiesCollection files;
  if (!db->GetPropertiesOfTablesInRange(family, &keys, 1, &files).ok()) return false;
  const size_t before = numbers->size();
  for (const auto& [path, file] : files) {
    if (IsFullOfKeys(*file)) numbers->insert(file->orig_file_number);
  }
  return numbers->size() != before;
}

}  // namespace

rocksdb::ColumnFamilyMetaData HotStore::Impl::FilesOf(Family family) const {
  rocksdb::ColumnFamilyMetaData files;
  db->GetColumnFamilyMetaData(families.Find(family), &files);
  return files;
}

void HotStore::MergeSmallFiles() {
  for (size_t i = 0; i < impl_->families.size(); ++i) {
    const auto family = static_cast<Family>(i);
    const std::vector<FileRun> runs = RunsOfSmallFiles(impl_->FilesOf(family), kTinyFiles, {});
    // StoreHealth hears of a failure, and the next call tries again.
    if (!runs.empty() && !FlushMemtables().ok()) return;
    for (const FileRun& run : runs) {
      if (!impl_->Compact({family, run.first_key, run.last_key}, nullptr).ok()) return;
    }
  }
}

uint64_t HotStore::Impl::RowsFlushedUpTo() const {
  return health->flushed_up_to(families.Find(Family::kRows)->GetID());
}

std::optional<FileRun> HotStore::Impl::RowFilesToMerge() const {
  // Writes go on meanwhile, so this does not flush. It takes only runs that no memtable overlaps.
  if (rows_range_deleted_at > RowsFlushedUpTo()) return {};
  uint64_t free_bytes = 0;
  if (health->stopped() || !env->GetFreeSpace(db->GetName(), &free_bytes).ok() ||
      free_bytes < kLeastFreeBytesToMerge) {
    return {};
  }
  for (FileRun& run : RunsOfSmallFiles(FilesOf(Family::kRows), kFilesOfMemtables, left_alone)) {
    // Rows that change get compacted anyway.
    if (!MemtablesHaveKeysOf(run, db.get(), families.Find(Family::kRows))) return std::move(run);
  }
  return {};
}

bool HotStore::IsWorthMergingRowFiles() {
  const std::unique_lock lock(impl_->merging, std::try_to_lock);
  const uint64_t flushed = impl_->RowsFlushedUpTo();
  if (!lock.owns_lock() || impl_->no_merge_until_flush == flushed) return false;
  if (impl_->RowFilesToMerge()) return true;
  impl_->no_merge_until_flush = flushed;
  return false;
}

void HotStore::MergeRowFiles(std::atomic<bool>* stopped) {
  const std::lock_guard lock(impl_->merging);
  const std::optional<FileRun> run = impl_->RowFilesToMerge();
  if (!run ||
      AddFullFiles(*run, impl_->db.get(), impl_->families.Find(Family::kRows), &impl_->left_alone))
    return;
  if (!impl_->Compact({Family::kRows, run->first_key, run->last_key}, stopped).ok()) {
    impl_->no_merge_until_flush = impl_->RowsFlushedUpTo();
    return;
  }
  std::set<uint64_t> kept;  // forgets the files that are gone
  for (const rocksdb::LevelMetaData& level : impl_->FilesOf(Family::kRows).levels) {
    for (const rocksdb::SstFileMetaData& file : level.files) {
      const bool is_result = run->first_key <= file.smallestkey && file.largestkey <= run->last_key;
      if (is_result ? file.size < kFilesOfMemtables.small_file_bytes
                    : impl_->left_alone.contains(file.file_number)) {
        kept.insert(file.file_number);
      }
    }
  }
  impl_->left_alone = std::move(kept);
}

}  // namespace kalamdb::storage
