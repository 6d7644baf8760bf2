// This server as a member of a cluster: the thread of its replica, and what it is to do.
//
//   commands -> ShardWriter -> Propose -> the log of a majority -> applied on every node
//
// One group orders all writes. Its log begins with the data that the first node had; others begin
// with a copy (store_copy.h).
//
// The node holds the replica and its log under one lock, and carries out what its parts decide:
//
//   duties.h         what the server is to do, and when a leader may propose and admit
//   membership.h     who belongs to the cluster, votes, and leads next
//   log_retention.h  when and how far the log is cut
//   gate.h           which requests and messages get in; I/O threads use it
#pragma once

#include <atomic>
#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "base/clock.h"
#include "base/descriptors.h"
#include "base/logging.h"
#include "client/endpoint.h"
#include "cluster/consensus.h"
#include "cluster/duties.h"
#include "cluster/gate.h"
#include "cluster/log_retention.h"
#include "cluster/membership.h"
#include "cluster/node_options.h"
#include "cluster/peer_links.h"
#include "cluster/read_barrier.h"
#include "cluster/store_watch.h"
#include "cluster/stored_log.h"
#include "cluster/wakeup.h"
#include "shard/record_log.h"

namespace kalamdb::cluster {

// The position that stands for the data of the first node. The first entry of the log follows it.
inline constexpr uint64_t kFirstIndex = 1;

// The key of a cluster, from the secret that all its nodes share.
std::string ClusterKey(std::string_view secret, std::string_view cluster_id);

// Thread-safe.
class Node final : public shard::RecordLog, private ConsensusHost {
 public:
  // StoredLog::Begin was called for `log`. `clock` and `logger` must outlive the node.
  static Result<std::unique_ptr<Node>> Start(const NodeOptions& options,
                                             std::unique_ptr<StoredLog> log, const Clock* clock,
                                             Logger* logger);
  ~Node() override;
  [[nodiscard]] const NodeOptions& options() const { return options_; }
  Gate& gate() { return gate_; }

  // --- the servers of this node, one after the other
  // Readable when the server has to be put together anew, for another duty or for another term.
  [[nodiscard]] int alarm() const { return alarm_.fd(); }
  // Returns the duty of the next server. From now on the previous server decides and applies
  // nothing.
  Duty Begin();
  [[nodiscard]] Duty duty() const;
  // Call it before a server uses the store. On a leader it first applies all committed entries,
  // because new decisions depend on them.
  Status Open(storage::HotStore* store);
  // The server of the last Begin takes requests.
  void OnServing();
  bool WaitForStep(std::chrono::milliseconds most) { return store_watch_.WaitForStep(most); }
  // I/O threads call these two, so they must not take mutex_.
  [[nodiscard]] bool StoreHangs() const { return store_watch_.Hangs(Now()); }
  // On a follower: calls `done` once the store has all that the cluster has committed by now. It
  // runs on any thread, and must not block. Interrupt drops it.
  void WhenAllApplied(std::function<void()> done);
  // What became of a forwarded request that got no answer. It takes mutex_.
  [[nodiscard]] TicketOutcome Outcome(const LeaderWatch::Attempt& attempt);
  // On the leader: as Propose and AwaitAgreement, for an entry of file_entry.h.
  Status AgreeOnFiles(std::string entry);
  // Frees the entries that are kept in memory; for the quiet step. Blocks.
  void ReleaseMemory();
  // Of the log's store, and of its newest entries. It does not take mutex_.
  [[nodiscard]] uint64_t memory_bytes() const { return log_->memory_bytes() + cached_bytes_; }

  // --- members, on the leader
  // Hands the lead to `to`, or to any suitable node if `to` is 0. New requests wait. Running
  // requests may finish first, except `own_requests`, which are waiting for this call.
  Status HandOver(uint64_t to, size_t own_requests);
  // Moves the vote of node `id` to a standby, and waits until that is done.
  Status Drain(uint64_t id);
  // Removes a node that is gone from the cluster. Waits until that is agreed on. A removed node
  // that is started again joins again.
  Status Remove(uint64_t id);

  // --- the log on the disk
  // See LogRetention::Hold.
  void HoldLog() { retention_.Hold(Now()); }
  [[nodiscard]] bool HoldsLog() const { return retention_.IsHeld(Now()); }
  // The bytes per second that a node which catches up may get from this one; 0: no limit. Without
  // a majority this node admits no requests, so the limit ends then too. It does not take mutex_.
  [[nodiscard]] uint64_t CatchUpRate() const {
    return !log_piles_up_ && gate_.IsBusy() ? options_.catch_up_bytes_per_second : 0;
  }
  Status CheckpointLog(const std::string& directory) { return log_->Checkpoint(directory); }
  // Writes the store to its disk, and returns the entry that it has reached there.
  Result<uint64_t> FlushStore(storage::HotStore* store);
  // Cuts the log up to `upto`, but for entries that the store (OnDurable) or a running node lacks.
  // Returns the last entry that is gone, also from the disk.
  Result<uint64_t> Purge(uint64_t upto);
  // Where the log has to be cut so that this entry is gone: there, or at a later change of members.
  [[nodiscard]] uint64_t CutFor(uint64_t entry) const;
  // As Purge, but it spares a node that copies the data too. False: entries up to `upto` are still
  // needed. `stopped` ends it early with kUnavailable.
  Result<bool> WipeLog(uint64_t upto, std::atomic<bool>* stopped);

  // --- shard::RecordLog
  Result<Proposal> Propose(shard::CommitRecord* record) override;
  Result<bool> AwaitAgreement(const Proposal& proposal,
                              std::chrono::steady_clock::time_point until) override;
  Result<std::string> Next(uint64_t* position) override;
  void Interrupt() override;
  void SetBusy(bool busy) override;
  void OnDurable(uint64_t position) override;
  [[nodiscard]] bool WantsSync() const override { return retention_.wants_sync(); }
  void OnBehind() override;

 private:
  static constexpr int64_t kNever = INT64_MAX;

  Node(const NodeOptions& options, std::unique_ptr<StoredLog> log, const Clock* clock,
       Logger* logger);
  void Send(uint64_t to, std::string message) override;
  size_t RoomFor(uint64_t to) override;
  void OnCommitted(uint64_t index) override;
  void OnLeftBehind() override;

  void Run();
  // On the thread of the link to node `id`.
  void OnAnswer(uint64_t id, std::string_view traits, std::string_view body);
  [[nodiscard]] int64_t Now() const { return clock_->MonotonicMicros() / 1000; }

  // The callers of all further functions hold mutex_.

  // Handles the arrivals and what is due, and then wakes the threads that this concerns.
  void WorkAndUnlock(std::unique_lock<std::mutex>* lock);
  void Work(int64_t now);
  // False: the node leaves the cluster.
  bool Handle(const Gate::Arrival& arrival, int64_t now);
  // Does the node's periodic work apart from the log.
  void UpdateDuty(int64_t now);
  // Ends the live queries of a node that hears nothing of a leader any more.
  void UpdateReaders();
  void SetDuty(Duty duty);
  [[nodiscard]] bool Leads() const {
    return duties_.duty() == Duty::kLead && replica_->role() == Consensus::Role::kLeader;
  }
  // Logs an error of the replica. False: it is fatal, and the node leaves the cluster.
  bool KeepRunningAfter(const Status& status);
  // Tells the gate what has changed.
  void Publish();
  PeerLink* LinkTo(uint64_t id);
  std::unique_ptr<PeerLink> OpenLink(uint64_t id, client::Endpoint endpoint);

  // --- node_records.cc
  // Errors as of Propose.
  Result<Proposal> Append(std::string data);
  // Whether the entry is committed, or this server will not learn of that any more.
  [[nodiscard]] bool HasOutcome(const Proposal& proposal) const;
  // After HasOutcome; errors as of AwaitAgreement.
  [[nodiscard]] Status OutcomeOfProposal(const Proposal& proposal) const;
  // Whether the entry that this node proposed as `index` in `term` is committed. Another leader may
  // have put its own entry there.
  [[nodiscard]] bool IsCommitted(uint64_t index, uint64_t term) const;
  // Waits until the newest list of members is committed.
  Status AwaitMembers(std::unique_lock<std::mutex>* lock);
  Status CheckPosition(uint64_t position);
  // For Open. A node that was elected with a full disk tries again until YieldIfHung has given the
  // lead away. It gives up when nobody takes the lead.
  Status WriteWhileLeading(storage::HotStore* store, const shard::CommitRecord& record);

  // --- node_members.cc
  void AskToJoin(int64_t now);
  // On the leader: adds nodes that asked to join, and chooses the voters (placement.h).
  void UpdateMembers(int64_t now);
  // Proposes the change. An error of the log ends the node; a refusal does not.
  Status ChangeMembers(const std::vector<Member>& members, int64_t now);
  std::vector<Replica> Replicas(int64_t now);
  // Whether a node lacks so much of the log that it cannot lead soon.
  [[nodiscard]] bool IsBehind(uint64_t id) const;
  // For PeerLink::SetCatchUpRate.
  uint64_t CatchUpRateOf(uint64_t id, int64_t now);
  uint64_t Successor(uint64_t least = 0);
  // Says why the lead cannot go to that node now, however far its log is.
  Status CheckSuccessor(uint64_t to);
  // On the leader: hands the lead over if its store hangs. Returns whether it has begun to.
  bool YieldIfHung(int64_t now);
  Status Transfer(uint64_t to);

  // --- node_log.cc
  void Compact(int64_t now);
  uint64_t SlowestMatch(int64_t now);
  Status CutLog(uint64_t cut, int64_t now);

  const NodeOptions options_;
  const Clock* const clock_;
  Logger* const logger_;
  const FileDescriptor alarm_;
  // These have locks of their own, which are taken after mutex_.
  StoreWatch store_watch_;
  ReadBarrier read_barrier_;  // its waits end and are dropped under mutex_
  Wakeup wakeup_;             // of thread_
  Gate gate_;
  std::atomic<size_t> cached_bytes_ = 0;    // Consensus::cached_bytes, as of the last Publish
  std::atomic<bool> log_piles_up_ = false;  // LogExtent::piles_up, as of the last Compact

  // Held while the log is written: not for I/O threads.
  mutable std::mutex mutex_;
  std::condition_variable changed_;  // the role, the committed entry, or who IsBehind
  // --- under mutex_
  const std::unique_ptr<StoredLog> log_;
  std::unique_ptr<Consensus> replica_;
  PeerLinks links_;
  Duties duties_;
  Membership membership_;
  LogRetention retention_;  // Hold, IsHeld and wants_sync need no lock
  uint64_t committed_ = 0;
  uint64_t applied_ = 0;         // by the server that follows
  uint64_t proposed_bytes_ = 0;  // of all records since the start
  uint64_t answering_ = 0;       // whose request is being answered, with `answer_`
  std::vector<std::string> answer_;
  int64_t announce_at_ = kNever;  // when the others hear of the last commit
  uint64_t greeted_in_ = 0;       // the term whose leader was asked for its traits
  bool working_ = false;          // within WorkAndUnlock, which tells of commits itself
  bool left_behind_ = false;
  bool interrupted_ = false;
  bool serves_readers_ = false;  // Gate::IsCurrent, when it was looked at last

  std::thread thread_;
};

}  // namespace kalamdb::cluster
