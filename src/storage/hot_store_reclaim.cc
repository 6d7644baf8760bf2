// How a HotStore gives back the disk space of deleted keys, and the memory that it does not need.
#include <rocksdb/convenience.h>

#include "base/process_memory.h"
#include "storage/hot_store_impl.h"

namespace kalamdb::storage {
namespace {

// Space of deleted keys below this is left to RocksDB: to get it back, files are rewritten.
constexpr uint64_t kReclaimWorthBytes = 64 << 10;
// Memtables below this stay when the store is idle.
constexpr size_t kFlushWorthBytes = 32 << 10;
// How long to wait for compactions, after which nothing is left of the deleted data.
constexpr std::chrono::seconds kDeletionPatience{10};

// Makes all threads of a pool wait for each other, so that each thread gets one of the jobs.
struct Meeting {
  std::mutex mutex;
  std::condition_variable changed;
  int missing = 0;
  int at_work = 0;
};
constexpr std::chrono::milliseconds kMeetingTime{200};

// A thread that stays busy for longer than the others wait keeps its memory.
void ReleaseMemoryOfThreads(rocksdb::Env* env, rocksdb::Env::Priority pool) {
  const int threads = env->GetBackgroundThreads(pool);
  const auto meeting = std::make_shared<Meeting>();
  meeting->missing = meeting->at_work = threads;
  for (int i = 0; i < threads; ++i) {
    env->Schedule(
        [](void* argument) {
          const std::unique_ptr<std::shared_ptr<Meeting>> own(
              static_cast<std::shared_ptr<Meeting>*>(argument));
          Meeting& m = **own;
          std::unique_lock lock(m.mutex);
          --m.missing;
          m.changed.notify_all();
          m.changed.wait_for(lock, kMeetingTime, [&m] { return m.missing == 0; });
          lock.unlock();
          ReleaseThreadMemory();
          lock.lock();
          --m.at_work;
          m.changed.notify_all();
        },
        new std::shared_ptr<Meeting>(meeting), pool);
  }
  std::unique_lock lock(meeting->mutex);
  meeting->changed.wait_for(lock, 2 * kMeetingTime, [&] { return meeting->at_work == 0; });
}

}  // namespace

uint64_t HotStore::Impl::FileBytes(const std::vector<KeyRange>& ranges) const {
  uint64_t sum = 0;
  for (const KeyRange& range : ranges) {
    const rocksdb::Range keys(ToSlice(range.begin), ToSlice(range.end));
    rocksdb::ColumnFamilyHandle* const family = families.Find(range.family);
    uint64_t bytes = 0;
    if (family != nullptr && db->GetApproximateSizes({}, family, &keys, 1, &bytes).ok())
      sum += bytes;
  }
  return sum;
}

Status HotStore::DropFiles(const KeyRange& range) {
  rocksdb::ColumnFamilyHandle* const family = impl_->families.Find(range.family);
  if (family == nullptr) return {};
  const rocksdb::Slice begin = ToSlice(range.begin);
  const rocksdb::Slice end = ToSlice(range.end);
  const rocksdb::RangePtr keys(&begin, &end);
  return ToStatus(rocksdb::DeleteFilesInRanges(impl_->db.get(), family, &keys, 1, false),
                  "delete files");
}

Status HotStore::Impl::Compact(const KeyRange& range, std::atomic<bool>* stopped) {
  rocksdb::ColumnFamilyHandle* const family = families.Find(range.family);
  if (family == nullptr) return {};
  rocksdb::CompactRangeOptions options;
  options.bottommost_level_compaction = rocksdb::BottommostLevelCompaction::kForceOptimized;
  options.canceled = stopped;
  const rocksdb::Slice begin = ToSlice(range.begin);
  const rocksdb::Slice end = ToSlice(range.end);
  const rocksdb::Status s = db->CompactRange(options, family, &begin, &end);
  if (!s.ok() && stopped != nullptr && *stopped) {
    return {ErrorCode::kUnavailable, "the compaction was stopped"};
  }
  return ToStatus(s, "compact");
}

bool HotStore::IsReadBefore(uint64_t write) const {
  uint64_t oldest = 0;  // without snapshots
  impl_->db->GetIntProperty(rocksdb::DB::Properties::kOldestSnapshotSequence, &oldest);
  return oldest != 0 && oldest < write;
}

Result<Reclaimed> HotStore::Reclaim(const ReclaimRequest& request) {
  // A snapshot that is taken from now on sees the deletion.
  if (IsReadBefore(request.deleted_by)) return Reclaimed{true, 0};

  const uint64_t before = impl_->FileBytes(request.ranges);
  if (before > request.at_most_bytes) return Reclaimed{};
  if (request.closed) {
    for (const KeyRange& range : request.ranges) {
      KDB_RETURN_IF_ERROR(DropFiles(range));
      // A file that went may have held the deletion of keys that are in others.
      Iterator left = NewIterator(range.family, range.begin, range.end, nullptr);
      left.SeekToFirst();
      KDB_RETURN_IF_ERROR(left.status());
      if (!left.Valid()) continue;
      WriteBatch batch;
      batch.DeleteRange(range.family, range.begin, range.end);
      KDB_RETURN_IF_ERROR(Write(batch, false));
    }
  }
  if (request.thorough) {
    // The dummy write makes the flush retire the current write-ahead log.
    WriteBatch batch;
    batch.Delete(Family::kMeta, "");
    KDB_RETURN_IF_ERROR(Write(batch, false));
  }
  if (request.thorough || impl_->FileBytes(request.ranges) >= kReclaimWorthBytes) {
    KDB_RETURN_IF_ERROR(FlushMemtables());
    for (const KeyRange& range : request.ranges) {
      KDB_RETURN_IF_ERROR(impl_->Compact(range, request.stopped));
    }
    MergeSmallFiles();
  }
  if (request.thorough) KDB_RETURN_IF_ERROR(impl_->flusher->AwaitDeletions(kDeletionPatience));
  const uint64_t after = impl_->FileBytes(request.ranges);
  return Reclaimed{false, before > after ? before - after : 0};
}

bool HotStore::IsWorthFlushing() const { return MemtableBytes() > kFlushWorthBytes; }

void HotStore::ClearKeyCache() {
  impl_->keys.Clear();
  impl_->point_reader->Clear();
}

void HotStore::ReleaseMemory() {
  impl_->cache->EraseUnRefEntries();
  // The threads that write files have freed much as well.
  rocksdb::Env* const env = impl_->db->GetEnv();
  for (const auto pool : {rocksdb::Env::HIGH, rocksdb::Env::LOW}) ReleaseMemoryOfThreads(env, pool);
}

}  // namespace kalamdb::storage
