// The log of a cluster: a record has to be on a majority of the nodes before any of them applies it.
#pragma once

#include <cstdint>
#include <string>

#include "base/status.h"
#include "shard/commit_record.h"
#include "storage/hot_store.h"

namespace kalamdb::shard {

// Where the store says how far it has applied the log (catalog::CounterKey). Every record of a
// cluster brings it along.
inline constexpr std::string_view kLogPosition = "log_position";

// 0: it has applied nothing of a log.
Result<uint64_t> ReadLogPosition(const storage::HotStore& store);

class RecordLog {
 public:
  virtual ~RecordLog() = default;

  // --- the node that leads
  // Adds the record's position to it, and waits until it is agreed on.
  //   kUnavailable     it is not in the log: another node leads
  //   kOutcomeUnknown  it may get there yet; this node does not lead any more
  virtual Status Agree(CommitRecord* record) = 0;

  // --- a node that follows
  // The first record behind *position, as CommitRecord::Serialize gave it, and its position. Waits
  // for it. kUnavailable: there will be none, for somebody interrupts or the node is to do something
  // else.
  virtual Result<std::string> Next(uint64_t* position) = 0;
  // Ends the wait of Next, until the log is opened for another store.
  virtual void Interrupt() = 0;

  // --- both
  // The store has everything up to there on its disk.
  virtual void OnDurable(uint64_t position) = 0;
  // Much of the log waits for that.
  [[nodiscard]] virtual bool WantsSync() const = 0;
  // A record that was agreed on cannot be applied: this store is behind. It must not decide, and one
  // that follows is replaced by a copy.
  virtual void OnBehind() = 0;
};

}  // namespace kalamdb::shard
