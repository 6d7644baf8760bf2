// Frees the disk space that a job had to leave because an older snapshot was still read.
#pragma once

#include <map>
#include <mutex>
#include <string>

#include "base/clock.h"
#include "jobs/job.h"
#include "storage/hot_store.h"

namespace kalamdb::jobs {

// Thread-safe. It keeps one request for each table, in memory only: after a restart that space waits
// for RocksDB's own compactions.
class LateReclaims {
 public:
  static constexpr int64_t kPauseMillis = 5000;

  // Both outlive it.
  LateReclaims(storage::HotStore* store, const Clock* clock) : store_(store), clock_(clock) {}

  // A request joins an earlier one that begins with the same key. Returns when the recurring work
  // is due, Unix ms.
  int64_t Add(storage::ReclaimRequest request);
  // It uses this object, which outlives it.
  RecurringType Type();

 private:
  struct Waiting {
    // Its deleted_by is the oldest, so that newer ones cannot delay it.
    storage::ReclaimRequest request;
    uint64_t newest_deleted_by = 0;
  };

  Result<RecurringOutcome> Run(const JobContext& context);

  storage::HotStore* const store_;
  const Clock* const clock_;
  std::mutex mutex_;
  std::map<std::string, Waiting> waiting_;  // by their first key
};

}  // namespace kalamdb::jobs
