// A replica's log in a store of its own.
//
//   kMeta, "b"                        -> nothing: see Bind
//   kMeta, "h"                        -> a varint: ReplicaState::history
//   kMeta, "s"                        -> the state: varints term, vote, base index, term and index
//                                        of its members, and the members behind their length
//   kMeta, "e" index, 8 bytes, big-endian -> an entry: varint term, 1 byte kind, data
//
// Entries up to the base may still be in the store, and are never read. A cut deletes only whole
// files, because RocksDB would rewrite the entire log to apply the deletion of a range.
#pragma once

#include <deque>
#include <future>
#include <memory>
#include <string>

#include "cluster/replica_log.h"
#include "storage/hot_store.h"

namespace kalamdb::cluster {

class StoredLog final : public ReplicaLog {
 public:
  // Opens or makes the log in `directory`. It was never used when state().term is 0.
  // `env`: see storage::StoreOptions.
  static Result<std::unique_ptr<StoredLog>> Open(const std::string& directory, Logger* log,
                                                 void* env = nullptr);

  // The first use. `term` and `vote` as in SetVote.
  Status Begin(const LogBase& base, uint64_t term, uint64_t vote, uint64_t history);
  Status SetHistory(uint64_t history);
  // A copy in a directory that is made for it. Thread-safe.
  Status Checkpoint(const std::string& directory) { return store_->Checkpoint(directory); }

  // Removes the bytes of the entries up to `base`, which were cut, from the disk. Thread-safe.
  // `stopped`: see storage::ReclaimRequest.
  Status Reclaim(uint64_t base, std::atomic<bool>* stopped);

  // Before the log is applied to a server's store for the first time: writes `position` under `key`
  // there. A store without it is another one, and has lost what came before the log.
  Status Bind(storage::HotStore* store, std::string_view key, std::string_view position);
  // Writes the newest entries from memory to files, and frees the caches. Blocks; thread-safe.
  Status ReleaseMemory();
  // Of its memtables and caches. Thread-safe.
  [[nodiscard]] uint64_t memory_bytes() const;
  // The last entry after which at least `bytes` were written; 0: none.
  [[nodiscard]] uint64_t LastIndexBeforeTail(uint64_t bytes) const;

  [[nodiscard]] const ReplicaState& state() const override { return state_; }
  Status SetVote(uint64_t term, uint64_t vote) override;
  Status Append(uint64_t first, std::span<const EntryView> entries) override;
  Result<LogEntry> Read(uint64_t index) const override;
  Status Scan(uint64_t first, const Visit& visit) const override;
  Status SetBase(const LogBase& base) override;

 private:
  explicit StoredLog(std::unique_ptr<storage::HotStore> store) : store_(std::move(store)) {}
  Status ReadState();
  void BeginDroppingCutFiles();
  void EstimateMarks();
  void MarkIfDue(uint64_t index);
  // Writes `state` together with `batch`, synced.
  Status WriteState(const ReplicaState& state, storage::WriteBatch* batch);
  Status WriteWithHistory(const ReplicaState& state);

  const std::unique_ptr<storage::HotStore> store_;
  ReplicaState state_;
  struct Mark {
    uint64_t index, written;
  };
  uint64_t written_ = 0;  // bytes, from the base at the time of Open
  std::deque<Mark> marks_;
  std::future<void> dropping_;  // uses store_; the destructor waits for it
};

}  // namespace kalamdb::cluster
