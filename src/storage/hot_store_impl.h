// The state of an open HotStore, for the files that implement it. No other room includes this.
#pragma once

#include <rocksdb/cache.h>
#include <rocksdb/db.h>
#include <rocksdb/write_batch.h>

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <thread>

#include "librocksdb/point_reader.h"
#include "storage/families.h"
#include "storage/hot_store.h"
#include "storage/key_cache.h"
#include "storage/log_ledger.h"
#include "storage/memtable_flusher.h"
#include "storage/small_files.h"
#include "storage/store_health.h"

namespace kalamdb::storage {

inline rocksdb::Slice ToSlice(std::string_view s) { return {s.data(), s.size()}; }
inline std::string_view ToView(const rocksdb::Slice& s) { return {s.data(), s.size()}; }

inline Status ToStatus(const rocksdb::Status& s, std::string_view doing) {
  if (s.ok()) return Status::Ok();
  std::string message = fmt::format("{}: {}", doing, s.ToString());
  return {s.IsCorruption() ? ErrorCode::kCorruption : ErrorCode::kStorage, std::move(message)};
}

struct HotStore::Impl {
  using Clock = std::chrono::steady_clock;

  bool sync_writes = true;
  std::chrono::milliseconds recovery_pause{0};
  std::shared_ptr<StoreHealth> health;
  std::shared_ptr<LogLedger> ledger;
  std::shared_ptr<PointReader> point_reader;
  std::unique_ptr<rocksdb::Env> env;
  std::shared_ptr<rocksdb::Cache> cache;
  std::unique_ptr<rocksdb::DB> db;
  Families families;
  // Nobody writes while the store recovers.
  std::mutex writing;
  Clock::time_point next_recovery;         // under `writing`
  std::optional<MemtableFlusher> flusher;  // while the store is open
  DeadRanges dead_ranges;
  KeyCache keys;
  std::atomic<const MemoryGuard*> memory_guard{nullptr};
  std::mutex merging;  // held while files of rows are merged; guards the next two
  // Small files that a merge has written, or could not make larger. A compaction keeps the files of
  // long keys small (long_keys.h), so they would be merged again and again.
  std::set<uint64_t> left_alone;
  // RowsFlushedUpTo when there was nothing to merge, or a merge failed.
  std::optional<uint64_t> no_merge_until_flush;
  // RocksDB's first sequence number of the latest batch that deletes a range of rows.
  std::atomic<uint64_t> rows_range_deleted_at{0};
  // RocksDB's first sequence number of a batch that is not announced yet, and who writes it.
  static constexpr uint64_t kAllAnnounced = UINT64_MAX;
  std::atomic<uint64_t> unannounced{kAllAnnounced};
  std::atomic<std::thread::id> announcer;
  std::mutex announcement_mutex;
  std::condition_variable announcement_ended;

  // The point reader's part of the memory for reads by key.
  static size_t IndexBytes(const StoreOptions& options) { return options.key_cache_bytes / 4; }

  explicit Impl(const StoreOptions& options)
      : keys(options.key_cache_bytes - IndexBytes(options)) {}
  ~Impl() {
    if (db == nullptr) return;
    families.Close(db.get());
    db.reset();
    ledger->Close();
  }
  Status Open(const std::string& path, const StoreOptions& options);
  Status Build(const WriteBatch& batch, bool sync, rocksdb::WriteBatch* writes);
  // RocksDB is not safe against exceptions: one that leaves it ends the process, and the next start
  // reads the log.
  // `announced`: after a success the caller has to call EndAnnouncement.
  rocksdb::Status Write(const rocksdb::WriteOptions& options, rocksdb::WriteBatch* batch,
                        bool announced) noexcept {
    if (announced) {
      announcer = std::this_thread::get_id();
      unannounced = db->GetLatestSequenceNumber() + 1;
    }
    ledger->BeginWrite();
    rocksdb::Status s = db->Write(options, batch);
    if (s.ok()) return s;
    if (announced) EndAnnouncement();  // readers must not wait for a recovery
    ledger->GiveUpWrite();
    return s;
  }
  void EndAnnouncement() {
    const std::lock_guard lock(announcement_mutex);
    unannounced = kAllAnnounced;
    announcement_ended.notify_all();
  }
  // Writes, and once more after an error that can be recovered from. Under `writing`.
  Status WriteOrRecover(const rocksdb::WriteOptions& options, rocksdb::WriteBatch* batch,
                        bool announced);
  // As MemtableFlusher::Recover. Under `writing`.
  bool Recover() noexcept;
  bool RecoverIfDue() { return Clock::now() >= next_recovery && Recover(); }
  // Makes the family that `batch` needs. False: the store has stopped writing. Under `writing`.
  bool AddFamilyFor(const WriteBatch& batch);
  // What the ranges take in files, deleted or not.
  [[nodiscard]] uint64_t FileBytes(const std::vector<KeyRange>& ranges) const;
  // The caller flushes first, or knows that no memtable has keys of the range. Otherwise RocksDB
  // flushes it, and waits until the disk takes that file.
  Status Compact(const KeyRange& range, std::atomic<bool>* stopped);
  [[nodiscard]] rocksdb::ColumnFamilyMetaData FilesOf(Family family) const;
  [[nodiscard]] uint64_t RowsFlushedUpTo() const;
  // Under `merging`.
  [[nodiscard]] std::optional<FileRun> RowFilesToMerge() const;
  [[nodiscard]] uint64_t Sum(const std::string& property) const {
    uint64_t value = 0;
    return db->GetAggregatedIntProperty(property, &value) ? value : 0;
  }
};

}  // namespace kalamdb::storage
