// Writes memtables to files, and by that lets the store write again after an error of the disk
// (docs/decisions/023-errors-of-the-disk.md). Internal to this room.
#pragma once

#include <rocksdb/db.h>

#include <atomic>
#include <chrono>

#include "base/status.h"
#include "storage/families.h"
#include "storage/log_ledger.h"
#include "storage/store_health.h"

namespace kalamdb::storage {

// Thread-safe, except where noted below.
class MemtableFlusher {
 public:
  // All arguments must outlive the flusher.
  MemtableFlusher(rocksdb::DB* db, const Families& families, StoreHealth* health, LogLedger* ledger)
      : db_(db), families_(families), health_(health), ledger_(ledger) {}

  // Writes what is in memory to files. Refused while the store has stopped writing.
  Status Flush();
  // Call it before each write. It blocks while too much data waits to be flushed. RocksDB would
  // wait for ever behind a flush that failed. One caller at a time.
  void WaitForRoom(bool memory_is_short);
  // Returns true if the store accepts writes again; no trace of a failed write is left then. No
  // other thread may write during the call.
  bool Recover() noexcept;
  // Waits for the current background work and returns true. Returns false at once if a compaction
  // is running, because it may take long.
  bool AwaitBackgroundWork();
  // Returns when the files that went out of use are deleted. Waits for compactions up to
  // `patience`.
  Status AwaitDeletions(std::chrono::milliseconds patience);
  // Ends all waits and stops all further flushing.
  void Stop();
  // Ends all waits, like Stop, but only until Resume is called.
  void EndWaits() { stopping_ = true; }
  void Resume() { stopping_ = false; }

 private:
  // The number of full memtables that are not yet in files.
  [[nodiscard]] uint64_t FullMemtables(rocksdb::ColumnFamilyHandle* family) const;
  Status FlushAll() noexcept;
  // Flushes everything, so that no existing log is needed any more, and lets the store write again.
  // Returns false if the disk failed again.
  bool LeaveLogs();

  rocksdb::DB* const db_;
  const Families& families_;
  StoreHealth* const health_;
  LogLedger* const ledger_;
  std::atomic<bool> stopping_{false};
};

}  // namespace kalamdb::storage
