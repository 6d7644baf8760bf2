// The index files of this machine: which there are, and when they are made and removed.
//
// The files of an owner's part of an index form a chain: each begins at the _seq where the previous
// one ends, and is named after that _seq. Entries newer than the last file are read from the store.
// A search that finds many such entries requests a new file, which also absorbs the smaller files
// at the end of the chain. So writes never wait for a file, and an index that nobody searches has
// none.
#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <mutex>
#include <string>
#include <vector>

#include "base/background.h"
#include "base/clock.h"
#include "base/logging.h"
#include "vectors/entries.h"
#include "vectors/index_file.h"

namespace kalamdb::vectors {

// Not owned; all outlive the files.
struct IndexFilesDeps {
  storage::HotStore* store = nullptr;
  // Must be deleted when the store is replaced by another one. Created on demand.
  std::string directory;
  // Whether a row is on the disk before anybody can read it. If not, a build flushes the store.
  bool commits_are_synced = false;
  const Clock* clock = nullptr;
  Logger* log = nullptr;
  const StopToken* stop = nullptr;  // ends a build
  WorkerRunner run_on_worker;
};

struct Candidates {
  // The _seq of rows, keyed by the lower bounds of their distances, nearest first. Some may have
  // been deleted or replaced.
  std::vector<Shortlist::Item> nearest;
  bool all = false;    // no other row has a vector
  size_t entries = 0;  // of the whole index
};

// Thread-safe. The worker threads must end before this object is destroyed.
class IndexFiles {
 public:
  // `lost_writes`: the store may have gone back in time, so that no file can be trusted.
  IndexFiles(IndexFilesDeps deps, bool lost_writes);

  // Returns up to `most` nearest rows as of `snapshot`. A `thorough` search is slower and misses
  // fewer rows. Blocks. Errors: storage, and those of `work`.
  Result<Candidates> Search(const IndexPart& part, const storage::Snapshot& snapshot,
                            const QueryVector& query, size_t most, bool thorough, WorkMeter* work);
  // Makes the files anew, without the rows that were deleted or replaced. Does not block.
  void Rebuild(const IndexPart& part) { Request(part, /*whole=*/true); }
  // Call it after `writes` were committed. Removes the files of the indexes and owners that they
  // deleted. Does not block.
  void OnCommit(const storage::WriteBatch& writes);
  // Whether those removals are done for the commits up to `write` (HotStore::LastWrite). An error
  // is that of the last attempt, which is then repeated.
  Result<bool> HasSwept(uint64_t write);
  // Unmaps the files that nobody reads.
  void ReleaseMemory();

  struct Stats {
    uint64_t builds = 0;  // finished successfully
    uint64_t open = 0;    // running or queued
  };
  [[nodiscard]] Stats stats() const;

 private:
  using Chain = std::vector<IndexFilePtr>;
  struct Build {
    IndexPart part;
    bool whole = false;
  };

  [[nodiscard]] std::string PathOf(std::string_view prefix, int64_t after) const;
  // Null: it is missing, damaged or unreadable. The files are only a cache.
  [[nodiscard]] IndexFilePtr OpenIfReadable(const std::string& path) const;
  Chain ReadChain(const IndexPart& part) const;
  Chain ChainOf(const IndexPart& part);
  void Request(const IndexPart& part, bool whole);
  void RequestSweep();
  // Under `mutex_`.
  void Dispatch();
  // These run on the worker thread.
  void Work();
  Status Run(const Build& build);
  Status Sweep();

  const IndexFilesDeps deps_;
  std::atomic<bool> has_directory_{false};

  mutable std::mutex mutex_;
  std::map<std::string, Chain, std::less<>> chains_;  // by prefix; none is empty
  std::deque<Build> builds_;                          // the first one may run
  bool sweep_ = false;                                // one is due
  bool sweeping_ = false;                             // one runs
  Status swept_;                                      // the outcome of the last one
  uint64_t swept_until_ = 0;     // the store's last write before the last successful one
  bool bodies_checked_ = false;  // by the first sweep; only the worker uses it
  bool working_ = false;
  int64_t pause_until_micros_ = 0;  // set after a failed build
  uint64_t built_ = 0;
  uint64_t file_changes_ = 0;  // a chain that was read across one of them is not kept
};

}  // namespace kalamdb::vectors
