// The data of a node as a copy of the leader's: for one that is new, has lost its disk, or was away
// for longer than the log goes back.
//
//   <data>/copy/log/       the leader's log, at some moment
//   <data>/copy/rocksdb/   its store, at a later one: applying the log again does no harm
//   <data>/copy/storage/   its segments
//   <data>/copy/FORMAT ... as in the data directory
//   <data>/copy/COMPLETE   written last
#pragma once

#include <cstdint>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

#include "base/clock.h"
#include "base/logging.h"
#include "base/status.h"
#include "cluster/node_options.h"
#include "cluster/replica_log.h"
#include "storage/hot_store.h"

namespace kalamdb::cluster {

class Node;

// An I/O thread sends each piece, and other requests wait meanwhile.
inline constexpr size_t kMaxCopiedPiece = 512 << 10;

// The side of the node that gives the copy. Thread-safe; all calls block.
class CopySource {
 public:
  // `data`: of this server; the copy is made below its tmp/.
  CopySource(Node* node, storage::HotStore* store, storage::DataDirectory data)
      : node_(node), store_(store), data_(std::move(data)) {}
  // Makes a copy and returns a line for each file: size, blank, name. The name begins with the
  // copy's number. Only the leader makes copies, unless this node has cut its own log beyond
  // `behind`, the last entry of the asking member's log
  // (docs/decisions/049-a-copy-without-a-leader.md).
  Result<std::string> Begin(std::optional<uint64_t> behind);
  // The copy is not needed any more.
  void End(uint64_t number);
  // Removes the copies of nodes that never came to End. False: a node may still read one.
  Result<bool> RemoveAbandoned();
  // At most kMaxCopiedPiece bytes of a file of a copy, or of "current/storage/<path>", with which
  // another node repairs its copy (cluster/copy_repair.h). kNotFound: there is no such file.
  Result<std::string> Read(std::string_view name, uint64_t from) const;

 private:
  Status MakeCopy(const storage::DataDirectory& copy);

  Node* const node_;
  storage::HotStore* const store_;
  const storage::DataDirectory data_;
  const std::string copies_path_ = data_.Path(storage::part::kTemporary, "cluster-copy");
  std::mutex mutex_;
  // Of the last copy. It starts from the clock, so that a node which still reads a copy of an
  // earlier server never gets the files of a new one.
  uint64_t number_ = static_cast<uint64_t>(SystemClock().WallMillis());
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
