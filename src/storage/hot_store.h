// The hot tier: RocksDB behind an interface of ours. Thread-safe.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/logging.h"
#include "base/memory_guard.h"
#include "base/status.h"
#include "base/stop_token.h"
#include "storage/cold_rows.h"
#include "storage/dead_ranges.h"
#include "storage/keys.h"
#include "storage/write_batch.h"

namespace kalamdb::storage {

struct StoreOptions {
  bool sync_writes = true;
  size_t block_cache_bytes = 2 << 20;
  size_t key_cache_bytes = 32 << 20;
  size_t write_buffer_bytes[kFamilies] = {1 << 20, 4 << 20, 2 << 20, 4 << 20};
  int max_background_jobs = 2;
  int max_open_files = 512;  // at least 20; RocksDB's tables alone
  // For a log in kMeta: its keys ascend and share their first byte, and few other keys change. A
  // full file of such keys is then not written again. Remove old ones with DropFiles.
  bool holds_log = false;
  // Opens a store whose write-ahead log is missing or damaged: what was written from there on is
  // lost, and said in the log.
  bool accept_lost_writes = false;
  // Called before such a store is opened, and so before the traces of the loss are gone. May be empty.
  std::function<Status()> before_losing_writes;
  // The pause between two attempts to recover, because a failed attempt costs files and syncs.
  int64_t recovery_pause_millis = 500;
  Logger* log = nullptr;  // outlives the store; null: none
  // Tests put a fault-injecting file system here (a rocksdb::Env*, not owned).
  void* env = nullptr;
};

// A consistent view of all families at one moment. Destroy it soon: it holds back compaction.
class Snapshot {
 public:
  ~Snapshot();
  Snapshot(const Snapshot&) = delete;
  Snapshot& operator=(const Snapshot&) = delete;
  [[nodiscard]] const Moment& moment() const;

 private:
  friend class HotStore;
  struct Impl;
  explicit Snapshot(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};
using SnapshotPtr = std::shared_ptr<const Snapshot>;

// Walks the keys in [lower, upper) of one family. Slices are valid until the next move.
class Iterator {
 public:
  ~Iterator();
  Iterator(Iterator&&) noexcept;
  Iterator& operator=(Iterator&&) noexcept;
  [[nodiscard]] bool Valid() const;
  void Seek(std::string_view key);         // first key >= key
  void SeekForPrev(std::string_view key);  // last key <= key
  void SeekToFirst();
  void SeekToLast();
  void Next();
  void Prev();
  [[nodiscard]] std::string_view key() const;
  [[nodiscard]] std::string_view value() const;
  // OK, or why the walk ended early. Check it when Valid() turns false.
  [[nodiscard]] Status status() const;
  // Whether the walk ended because one move met more deleted entries than `max_skipped` allows.
  [[nodiscard]] bool gave_up() const;
  // The key at which a forward move gave up. The keys that the move passed before it are deleted.
  [[nodiscard]] std::string gave_up_at() const;

 private:
  friend class HotStore;
  struct Impl;
  explicit Iterator(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

// Keys of [begin, end).
struct KeyRange {
  Family family;
  std::string begin, end;
};

struct ReclaimRequest {
  std::vector<KeyRange> ranges;
  // HotStore::LastWrite() of some time after the deletion was committed.
  uint64_t deleted_by = 0;
  // Nobody reads or writes any key of the ranges ever again, as with the id of a dropped table.
  // Whatever is left there is deleted, and files that hold nothing else go without being read.
  bool closed = false;
  // Leaves nothing of what was deleted on the disk, however little it is: neither in tables nor in
  // logs. Files that a query still reads go when it ends. The store's MANIFEST keeps the first and
  // the last key of each former file until the store is opened again.
  bool thorough = false;
  // Ranges that take more bytes than this in files are left alone, because the deleted keys are
  // only a small part of them.
  uint64_t at_most_bytes = UINT64_MAX;
  std::atomic<bool>* stopped = nullptr;  // ends the work early with kUnavailable; may be null
};

struct Reclaimed {
  // Nothing was done, because a snapshot from before the deletion is still in use. Try again later.
  bool waits = false;
  uint64_t bytes = 0;  // of files, estimated
};

// Whether a value that was read stays in memory (key_cache.h). Pass kNo when many keys are read
// once.
enum class Keep : bool { kNo, kYes };

class HotStore {
 public:
  // Opens or creates the store in `path`. kUnavailable when another process holds it; kCorruption
  // when writes that were answered cannot be read back.
  static Result<std::unique_ptr<HotStore>> Open(const std::string& path,
                                                const StoreOptions& options);
  ~HotStore();

  // False without an error: no such key. A null snapshot reads the newest state.
  Result<bool> Get(Family family, std::string_view key, const Snapshot* snapshot,
                   std::string* value, Keep keep = Keep::kNo) const;
  // `max_skipped`: how many entries that RocksDB has deleted one move may pass; 0: any number.
  [[nodiscard]] Iterator NewIterator(Family family, std::string_view lower, std::string_view upper,
                                     const Snapshot* snapshot, uint64_t max_skipped = 0) const;
  [[nodiscard]] SnapshotPtr GetSnapshot() const;
  // Sets the object that completes cold rows for ReadView; Get and iterators return only their
  // headers. Set it before the first cold row is written. May be null.
  void set_cold_rows(ColdRows* cold) { cold_ = cold; }
  // While `guard` is short of memory, writes wait until all full memtables are in files. May be null.
  void set_memory_guard(const MemoryGuard* guard);
  // As ColdRows::Has.
  Result<bool> HasColdRows(const Snapshot* snapshot, std::string_view scope) const {
    return cold_ != nullptr ? cold_->Has(snapshot, scope) : Result<bool>(false);
  }
  [[nodiscard]] ColdRows* cold_rows() const { return cold_; }
  // What scans have learned; for RowWalk.
  [[nodiscard]] DeadRanges& dead_ranges() const;
  // Atomic. `sync`: on the disk when it returns (if the store syncs at all).
  //
  // An error of the disk is recovered from here and the write is done again. When that fails too:
  //   kOutcomeUnknown  nobody reads it now; a restart may bring it back, the next recovery will not
  //   kUnavailable     nothing was written: the store has stopped writing after an error
  // Both end once the disk takes writes again, unless the store is corrupt. Reads go on.
  //
  // `announce` updates what is kept in memory about the batch. It runs on this thread once the
  // batch is readable, and other threads get a snapshot with the batch only afterwards. So it must
  // be short, must not throw, and must take no lock that anybody holds while taking a snapshot.
  Status Write(const WriteBatch& batch, bool sync, const std::function<void()>& announce = {});
  // Returns when all batches that this thread can have read are announced. GetSnapshot calls it.
  void AwaitAnnouncement() const;
  // Why the store refuses writes. While it accepts them, the result is empty and the call is cheap.
  [[nodiscard]] std::string WriteProblem() const;
  // Looks whether a store that has stopped writing can go on, as the next Write would. Blocks.
  void TryToRecover();

  // Releases the threads that wait for the disk, even if the disk is broken. Reads and writes go
  // on; memtables stay in memory, and a store that has stopped writing does not recover any more.
  void PrepareToClose();
  // Like PrepareToClose, but only until Resume is called.
  void EndWaits();
  void Resume();

  // Writes memtables to files and returns memory; for the quiet step. Blocks.
  Status FlushMemtables();
  // Whether a flush would give back more memory than it costs.
  [[nodiscard]] bool IsWorthFlushing() const;
  // Keeps such early flushes from piling up files (small_files.h). Blocks.
  void MergeSmallFiles();
  // Whether rows with ascending keys have left many files of one memtable each. False during a
  // merge. After a merge that failed, and after a look in vain, it is false until rows are flushed.
  bool IsWorthMergingRowFiles();
  // Merges one run of them. Blocks for up to some seconds, or until `stopped` is set.
  void MergeRowFiles(std::atomic<bool>* stopped);
  void ClearKeyCache();
  // Drops the cached blocks that are not in use, and the heap memory that the thread that writes
  // files keeps; for the quiet step. Blocks.
  void ReleaseMemory();
  // A copy of all that is written by now, in a directory that is made for it. Files are shared with
  // the store where the file system can do that, or else with the `former` checkpoint, if there is
  // one. Blocks; `stop` may be null.
  Status Checkpoint(const std::string& directory, const std::string& former = {},
                    const StopToken* stop = nullptr);
  // The number of the newest write. It rises with every write, over restarts too.
  [[nodiscard]] uint64_t LastWrite() const;
  // Whether somebody reads a snapshot from before that write.
  [[nodiscard]] bool IsReadBefore(uint64_t write) const;
  // Gives the disk space back that deleted keys take. Without it that happens as files are
  // rewritten for other reasons, which may be never. Reads and writes go on; blocks for as long as
  // it takes to rewrite the files that the ranges share with others. Skips ranges that are not
  // worth a rewrite, unless `thorough` is set.
  Result<Reclaimed> Reclaim(const ReclaimRequest& request);
  // Deletes files that hold nothing but keys of the range, without reading them. Other keys of the
  // range stay, and deleted ones may come back: so nobody may read the range any more. Blocks.
  Status DropFiles(const KeyRange& range);
  // Name and value pairs for system.stats and /metrics/memory.
  [[nodiscard]] std::vector<std::pair<std::string, uint64_t>> Stats() const;
  [[nodiscard]] size_t MemtableBytes() const;
  // Of cached blocks and of the readers of open files.
  [[nodiscard]] size_t CacheBytes() const;
  // Estimates the size of the keys in [lower, upper) of one family. Reads indexes, not rows.
  struct RangeBytes {
    uint64_t files = 0;  // compressed
    uint64_t memtables = 0;
  };
  [[nodiscard]] RangeBytes ApproximateBytes(Family family, std::string_view lower,
                                            std::string_view upper) const;

 private:
  struct Impl;
  explicit HotStore(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
  ColdRows* cold_ = nullptr;
};

}  // namespace kalamdb::storage
