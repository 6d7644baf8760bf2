// The data of a node as a copy of the leader's: for one that is new, has lost its disk, or was away
// for longer than the log goes back.
//
//   <data>/copy/log/       the leader's log, at some moment
//   <data>/copy/rocksdb/   its store, at a later one: applying the log again does no harm
//   <data>/copy/storage/   its segments
//   <data>/copy/FORMAT ... as in the data directory
//   <data>/copy/COMPLETE   written last
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

#include "base/background.h"
#include "base/clock.h"
#include "base/logging.h"
#include "base/status.h"
#include "cluster/catch_up_pace.h"
#include "cluster/kept_copies.h"
#include "cluster/node_options.h"
#include "cluster/replica_log.h"
#include "storage/hot_store.h"

namespace kalamdb::cluster {

class Node;

// An I/O thread sends each piece, and other requests wait meanwhile.
inline constexpr size_t kMaxCopiedPiece = 512 << 10;

// Within the temporary directory. Only a CopySource deletes it while the process runs.
inline constexpr char kKeptCopiesDirectory[] = "cluster-copy";

struct CopySourceDeps {
  Node* node = nullptr;
  storage::HotStore* store = nullptr;
  storage::DataDirectory data;
  const Clock* clock = nullptr;
  Logger* log = nullptr;
  const std::atomic<bool>* stopping = nullptr;  // of the server
  WorkerRunner run_on_worker;
  DelayedRunner call_after;
};

// The side of the node that gives the copy. Thread-safe; all calls block. It outlives the calls
// that it has scheduled.
class CopySource {
 public:
  explicit CopySource(CopySourceDeps deps);
  // Has the copies of an earlier server deleted.
  void Start();
  // Makes a copy and returns a line for each file: size, blank, name. The name begins with the
  // copy's number. Only the leader makes copies, unless this node has cut its own log beyond
  // `behind`, the last entry of the asking member's log
  // (docs/decisions/049-a-copy-without-a-leader.md).
  Result<std::string> Begin(std::optional<uint64_t> behind);
  // The copy is not needed any more.
  void End(uint64_t number) { kept_.Remove(number); }
  // Removes all copies. False: a node may still read one.
  Result<bool> RemoveAll();
  // At most kMaxCopiedPiece bytes of a file of a copy, or of "current/storage/<path>", with which
  // another node repairs its copy (cluster/copy_repair.h). kNotFound: there is no such file.
  // It pauses first, so that all readers together keep to Node::CatchUpRate.
  Result<std::string> Read(std::string_view name, uint64_t from);

 private:
  Status MakeCopy(const storage::DataDirectory& copy);
  // Waits until the next piece may go, of a file that has `left` more bytes. Returns its size.
  size_t AwaitPiece(uint64_t left);
  // Deletes abandoned copies after that time, and again until no copy is left.
  void SweepAfter(int64_t millis);
  void Sweep();

  const CopySourceDeps deps_;
  StopToken stop_;
  KeptCopies kept_;
  std::mutex pace_mutex_;
  CatchUpPace pace_{kMaxCopiedPiece};
  std::atomic<bool> sweep_scheduled_{false};
};

// URL of the leader, as another node knows it. kInvalidOperation when `interrupt_fd` becomes
// readable. If this node's log was used (`before`), only nodes with the same history count.
Result<std::string> FindLeader(const NodeOptions& options, const ReplicaState& before,
                               int interrupt_fd);

// Asks the other nodes until one leads, joins it, and fetches a copy into `options.data`. Waits for
// that; kInvalidOperation when `interrupt_fd` becomes readable. `before` is the state of this
// node's log, which may be unused. When no leader gives a copy, a node that has a log also copies
// from any node that is far enough ahead.
Status FetchCopy(const NodeOptions& options, const ReplicaState& before, int interrupt_fd,
                 Logger* log);
// Before the store is opened: puts a copy that is complete into the place of the data.
Status AdoptCopy(const storage::DataDirectory& data);

}  // namespace kalamdb::cluster
