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

// Thread-safe, but for what is said below.
class Flusher {
 public:
  // All of them outlive it.
  Flusher(rocksdb::DB* db, const Families& families, StoreHealth* health, LogLedger* ledger)
      : db_(db), families_(families), health_(health), ledger_(ledger) {}

  // Writes what is in memory to files. Refused while the store has stopped writing.
  Status Flush();
  // Before each write: while too much waits to be written. RocksDB would wait for ever behind a
  // flush that failed. One caller at a time.
  void WaitForRoom();
  // Whether the store writes again. Then nothing of a write that failed is left. Nobody else writes
  // meanwhile.
  bool Recover() noexcept;
  // Returns when the background work at hand is done, unless there are compactions, which may take
  // long. True: it was.
  bool AwaitBackgroundWork();
  // Returns when the files that went out of use are deleted. Waits for compactions up to `patience`.
  Status AwaitDeletions(std::chrono::milliseconds patience);
  // Waits end, and nothing is flushed any more.
  void Stop();
  // The same until Resume.
  void EndWaits() { stopping_ = true; }
  void Resume() { stopping_ = false; }

 private:
  // Full ones that are not yet in files.
  [[nodiscard]] uint64_t FullMemtables(rocksdb::ColumnFamilyHandle* family) const;
  Status FlushAll() noexcept;
  // Writes everything to files that need no log of up to now, and lets the store write again. False:
  // the disk failed again.
  bool LeaveLogs();

  rocksdb::DB* const db_;
  const Families& families_;
  StoreHealth* const health_;
  LogLedger* const ledger_;
  std::atomic<bool> stopping_{false};
};

}  // namespace kalamdb::storage
