// The index files of this machine: which there are, and when they are made and removed.
//
// The files of an owner's part of an index form a chain: each begins at the _seq where the one before
// it ends, and is named after that. What was written behind the last is read from the store. A search
// that finds much there asks for a new file, which takes in the smaller ones at the chain's end. So
// writes never wait for a file, and an index that nobody searches has none.
#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <mutex>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/logging.h"
#include "vectors/entries.h"
#include "vectors/index_file.h"

namespace kalamdb::vectors {

// Not owned; all outlive the files.
struct IndexFilesDeps {
  storage::HotStore* store = nullptr;
  // Has to go when the store is replaced by another one. It is made when it is needed.
  std::string directory;
  // Whether a row is on the disk before anybody can read it. If not, a build flushes the store.
  bool commits_are_synced = false;
  const Clock* clock = nullptr;
  Logger* log = nullptr;
  const StopToken* stop = nullptr;  // ends a build
  // Runs `f` on a thread that may block; false when it will not.
  std::function<bool(std::function<void()> f)> run_on_worker;
};

struct Candidates {
  // The _seq of rows by the lower bounds of their distances, nearest first. Some may have been deleted or replaced.
  std::vector<Shortlist::Item> nearest;
  bool all = false;  // no other row has a vector
};

// Thread-safe. The worker threads end before it does.
class IndexFiles {
 public:
  // `lost_writes`: the store may have gone back in time, so that no file can be trusted.
  IndexFiles(IndexFilesDeps deps, bool lost_writes);

  // At most `most` of the nearest at the moment of `snapshot`. `thorough`: slower, and misses fewer.
  // Blocks. Errors: storage, and those of `work`.
  Result<Candidates> Search(const IndexPart& part, const storage::Snapshot& snapshot,
                            const QueryVector& query, size_t most, bool thorough, WorkMeter* work);
  // Makes the files anew, without the rows that were deleted or replaced. Does not block.
  void Rebuild(const IndexPart& part) { Request(part, /*whole=*/true); }
  // `writes` were committed: removes the files of indexes and owners that went with them. Does not
  // block.
  void OnCommit(const storage::WriteBatch& writes);
  // Unmaps the files that nobody reads.
  void ReleaseMemory();

  struct Stats {
    uint64_t builds = 0;  // that have ended well
    uint64_t open = 0;    // that run or wait
  };
  [[nodiscard]] Stats stats() const;

 private:
  using Chain = std::vector<IndexFilePtr>;
  struct Build {
    IndexPart part;
    bool whole = false;
  };

  [[nodiscard]] std::string PathOf(std::string_view prefix, int64_t after) const;
  Result<Chain> ReadChain(const IndexPart& part) const;
  Result<Chain> ChainOf(const IndexPart& part);
  void Request(const IndexPart& part, bool whole);
  void RequestSweep();
  // Under `mutex_`.
  void Dispatch();
  // These on the worker.
  void Work();
  Status Run(const Build& build);
  Status Sweep();

  const IndexFilesDeps deps_;
  std::atomic<bool> has_directory_{false};

  mutable std::mutex mutex_;
  std::map<std::string, Chain, std::less<>> chains_;  // by prefix; none is empty
  std::deque<Build> builds_;                          // the first one may run
  bool sweep_ = false;
  bool working_ = false;
  int64_t pause_until_micros_ = 0;  // behind a build that failed
  uint64_t built_ = 0;
};

}  // namespace kalamdb::vectors
