// The log of a cluster: a record has to be on a majority of the nodes before any of them applies
// it.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>

#include "base/status.h"
#include "shard/commit_record.h"
#include "storage/hot_store.h"

namespace kalamdb::shard {

// 0: it has applied nothing of a log.
Result<uint64_t> ReadLogPosition(const storage::HotStore& store);

class RecordLog {
 public:
  virtual ~RecordLog() = default;

  // --- the node that leads
  struct Proposal {
    uint64_t index = 0, term = 0;
  };
  // Adds the record's position to it, and appends it to the log. It is agreed on only if all that
  // were proposed before it are.
  //   kUnavailable     it is not in the log: another node leads
  //   kOutcomeUnknown  it may be there; the log has failed
  virtual Result<Proposal> Propose(CommitRecord* record) = 0;
  // Waits until a majority has the record. False: `until` came first.
  //   kOutcomeUnknown  it may get there yet; this log takes no further proposals
  virtual Result<bool> AwaitAgreement(const Proposal& proposal,
                                      std::chrono::steady_clock::time_point until) = 0;

  // --- a node that follows
  // The first record behind *position, as CommitRecord::Serialize gave it, and its position. Waits
  // for it. kUnavailable: the wait was interrupted, or the node has a new duty.
  virtual Result<std::string> Next(uint64_t* position) = 0;
  // Ends the wait of Next, until the log is opened for another store.
  virtual void Interrupt() = 0;

  // --- both
  // The commit thread begins or ends a step that needs the store. A step that does not end shows
  // that the store hangs. Propose and AwaitAgreement lie between the steps.
  virtual void SetBusy(bool busy) = 0;
  // The store has everything up to `position` on its disk.
  virtual void OnDurable(uint64_t position) = 0;
  // Whether much of the log is waiting for OnDurable.
  [[nodiscard]] virtual bool WantsSync() const = 0;
  // A record that was agreed on cannot be applied: this store is behind. The node must not lead
  // with it, so the log takes no further proposals. A follower replaces it with a copy.
  virtual void OnBehind() = 0;
};

// Marks one step of the commit thread (RecordLog::SetBusy). `log` is null without a cluster.
class BusyStep {
 public:
  explicit BusyStep(RecordLog* log) : log_(log) { Set(true); }
  ~BusyStep() { Set(false); }
  BusyStep(const BusyStep&) = delete;
  BusyStep& operator=(const BusyStep&) = delete;

 private:
  void Set(bool busy) {
    if (log_ != nullptr) log_->SetBusy(busy);
  }
  RecordLog* const log_;
};

}  // namespace kalamdb::shard
