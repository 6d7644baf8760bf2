// Tracks which write-ahead logs must exist, so that acknowledged writes cannot go missing
// unnoticed. Internal to this room.
//
// The file WAL_LEDGER beside the logs names every log that may hold writes, and how many of its
// bytes are known to be on the disk:
//
//   kalamdb-logs
//   12 34567
//   14 0
//
// It is written before RocksDB uses a new log, before an old one is deleted, and when the store
// closes: a few times for each memtable, never for a write. A directory without it is not checked.
#pragma once

#include <rocksdb/file_system.h>

#include <atomic>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "base/status.h"
#include "storage/log_scan.h"
#include "storage/store_health.h"

namespace kalamdb::storage {

// Reads a write-ahead log, or a manifest, which has the same format. None: there is no such file.
Result<std::optional<LogScan>> ScanLogFile(rocksdb::FileSystem* files, const std::string& path);

// The file system that RocksDB works with; passes everything on. Thread-safe.
class LogLedger final : public rocksdb::FileSystemWrapper {
 public:
  // `health` learns of logs that fail, and outlives this.
  LogLedger(std::shared_ptr<rocksdb::FileSystem> target, std::string directory, StoreHealth* health)
      : FileSystemWrapper(std::move(target)), directory_(std::move(directory)), health_(health) {}
  const char* Name() const override { return "KalamdbLogLedger"; }

  // Call it before the store opens. kCorruption says which log is missing, truncated or damaged,
  // and how much follows the damage. A log that ends in the middle of its last record counts as
  // intact: a power loss does that to writes that were never acknowledged. If all logs are intact,
  // the bytes after their last records are cut off, so the caller must hold the lock of the store.
  Status CheckAndTrim(Logger* logger);
  // Before each write to RocksDB; one at a time.
  void BeginWrite() { writes_.fetch_add(1, std::memory_order_relaxed); }
  // After a write that failed: no restart finds it, and nothing more goes to its log.
  void GiveUpWrite();
  // The name of each log, with a leading slash, and the offset at which its records end.
  std::map<std::string, uint64_t> Logs();
  // How much of RocksDB's buffer for the newest log has been used.
  size_t buffer_bytes();
  // Whether the newest log has failed and accepts no more writes.
  bool NewestFailed();
  // A new log may follow a failed one only during recovery: what is in memory goes to files, and
  // nothing is written to the new log before that is done.
  void set_recovering(bool recovering) { recovering_ = recovering; }
  // Call it after the store has closed. Records what is on the disk now.
  void Close();

  rocksdb::IOStatus NewWritableFile(const std::string& path, const rocksdb::FileOptions& options,
                                    std::unique_ptr<rocksdb::FSWritableFile>* result,
                                    rocksdb::IODebugContext* dbg) override;
  rocksdb::IOStatus DeleteFile(const std::string& path, const rocksdb::IOOptions& options,
                               rocksdb::IODebugContext* dbg) override;

 private:
  struct Log;
  class LogFile;

  [[nodiscard]] std::string PathOf(uint64_t number) const;
  void Forget(const LogFile* file);
  // Under mutex_.
  rocksdb::IOStatus CreateLog(uint64_t number, const rocksdb::FileOptions& options,
                              const std::shared_ptr<Log>& log,
                              std::unique_ptr<rocksdb::FSWritableFile>* file,
                              rocksdb::IODebugContext* dbg);
  rocksdb::IOStatus WriteLedger();
  rocksdb::IOStatus SyncDirectory();
  Result<std::map<uint64_t, uint64_t>> ReadLedger();
  Result<LogScan> CheckLog(uint64_t number, uint64_t synced);

  const std::string directory_;
  StoreHealth* const health_;
  std::atomic<bool> recovering_{false};
  std::atomic<uint64_t> writes_{0};
  std::mutex mutex_;
  LogFile* newest_ = nullptr;                      // under mutex_; null once RocksDB has closed it
  std::map<uint64_t, std::shared_ptr<Log>> logs_;  // under mutex_
};

}  // namespace kalamdb::storage
