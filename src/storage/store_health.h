// Whether the store can write, and why not. Internal to this room.
//
// RocksDB stops all writes after an error of the disk. Its own way back waits for a flush, and when
// the disk fails once more in that time, the wait may never end. Most of these errors pass, though:
// the disk has room again, a descriptor is free again. So RocksDB never hears here that the disk
// failed: it goes on, and HotStore refuses writes until everything in memory is in files.
// A store that is corrupt stays stopped.
#pragma once

#include <rocksdb/listener.h>

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <map>
#include <mutex>
#include <string>

#include "base/logging.h"

namespace kalamdb::storage {

// Thread-safe.
class StoreHealth final : public rocksdb::EventListener {
 public:
  // `log` may be null.
  explicit StoreHealth(Logger* log) : log_(log) {}

  [[nodiscard]] bool stopped() const { return stopped_.load(std::memory_order_acquire); }
  // A corrupt store does not write again before the data is repaired.
  [[nodiscard]] bool corrupt() const { return corrupt_.load(std::memory_order_acquire); }
  // Why the store does not write; empty while it does.
  [[nodiscard]] std::string problem() const;
  // Errors since the store last worked without one.
  [[nodiscard]] uint64_t errors() const { return errors_.load(std::memory_order_relaxed); }
  [[nodiscard]] uint64_t recoveries() const { return recoveries_.load(std::memory_order_relaxed); }

  // The store stops.
  void Fail(const std::string& problem);
  // Lets the store write again. Returns false, and the store stays stopped, if the number of
  // failures has risen above `failures`.
  bool Recovered(uint64_t failures);

  // How often the store failed, and how often a memtable was written to a file.
  struct Events {
    uint64_t failures = 0;
    uint64_t flushes = 0;
    bool operator==(const Events&) const = default;
  };
  [[nodiscard]] Events events() const;
  // The newest write of a family that went to a file with its memtable, by RocksDB's sequence.
  [[nodiscard]] uint64_t flushed_up_to(uint32_t family) const;
  // Waits until events() differs from `seen`, or `longest` has passed.
  void WaitForEvent(const Events& seen, std::chrono::milliseconds longest);
  // Whether a memtable became full since the last set_flushes_due(false).
  [[nodiscard]] bool flushes_due() const { return flushes_due_.load(std::memory_order_acquire); }
  void set_flushes_due(bool due) { flushes_due_.store(due, std::memory_order_release); }
  // How often RocksDB has stopped deleting files since this was last called: it stops after each
  // failure to write its manifest, and each stop has to be undone.
  int TakeHeldDeletions() { return held_deletions_.exchange(0); }
  void HoldDeletions(int more) { held_deletions_ += more; }

  void OnBackgroundError(rocksdb::BackgroundErrorReason reason, rocksdb::Status* error) override;
  void OnMemTableSealed(const rocksdb::MemTableInfo& /*table*/) override { set_flushes_due(true); }
  void OnFlushCompleted(rocksdb::DB* db, const rocksdb::FlushJobInfo& job) override;
  void OnCompactionCompleted(rocksdb::DB* db, const rocksdb::CompactionJobInfo& job) override;

 private:
  Logger* const log_;
  std::atomic<bool> stopped_{false}, corrupt_{false};
  std::atomic<bool> compaction_fails_{false};
  std::atomic<bool> flushes_due_{false};
  std::atomic<int> held_deletions_{0};
  std::atomic<uint64_t> errors_{0}, recoveries_{0};
  mutable std::mutex mutex_;
  std::string problem_;                         // under mutex_
  Events events_;                               // under mutex_
  std::map<uint32_t, uint64_t> flushed_up_to_;  // by family; under mutex_
  std::condition_variable changed_;
};

}  // namespace kalamdb::storage
