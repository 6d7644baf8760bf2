// How far sequences have counted. A value is given out only after a mark at or beyond it has been
// committed, so that no value comes twice after a crash or under another leader.
//
//   catalog::SequenceCounterKey -> byte version 1 | 8 bytes value, little-endian | byte given
#pragma once

#include <condition_variable>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <span>

#include "catalog/sequence.h"
#include "shard/executor.h"

namespace kalamdb::shard {

// Thread-safe. A transaction with DDL uses it through a subclass that checks each move
// (ddl/staged_counters.h).
class Counters {
 public:
  // Both outlive it.
  Counters(const storage::HotStore* store, CommandExecutor* executor)
      : store_(store), executor_(executor) {}
  virtual ~Counters() = default;

  // kNeedsWorker: a mark has to be committed first, and the caller may not wait for that.
  virtual Result<int64_t> Next(const catalog::SequenceInfo& sequence, bool may_wait);
  // Makes `value` the next value, or the one after it if `given` is true. Waits for the commit.
  virtual Status Set(const catalog::SequenceInfo& sequence, int64_t value, bool given);
  // Deletes the counters of sequences that were never committed. Does not wait.
  virtual void Discard(std::span<const int64_t> counters);
  // Call it at shutdown, so that the next run leaves no gaps. Waits for the commit.
  Status ReturnReserves();

 private:
  struct Counter {
    int64_t value = 0;
    bool given = false;  // whether `value` was given out
    int64_t mark = 0;    // the values from `value` up to here are reserved
    int64_t uses = 0;    // since it was read from the store
  };

  // While it lives, nobody else commits a mark of this counter. Other counters do not wait for it.
  class Turn;

  // Nothing: no value is reserved.
  std::optional<int64_t> TakeReserved(const catalog::SequenceInfo& sequence);
  // Takes the counter out of memory. Nothing: it is not there.
  std::optional<Counter> Extract(int64_t id);
  // The same, or reads it from the store. If a commit fails then, the store decides.
  Result<Counter> Withdraw(const catalog::SequenceInfo& sequence);
  // Puts the counter into memory. If that is full, the least used one leaves.
  void Keep(int64_t id, const Counter& counter);

  const storage::HotStore* const store_;
  CommandExecutor* const executor_;
  std::mutex mutex_;  // never held during a commit
  std::condition_variable turn_ended_;
  std::set<int64_t> turns_;  // ids of the counters that have a Turn
  std::map<int64_t, Counter> counters_;
};

}  // namespace kalamdb::shard
