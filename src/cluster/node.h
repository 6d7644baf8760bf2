// This server as a member of a cluster: the thread of its replica, and what it is to do.
//
//   commands -> ShardWriter -> Agree -> the log of a majority -> applied on every node
//
// One group orders all writes. Its log begins with the data that the first node had; others begin
// with a copy (store_copy.h).
#pragma once

#include <atomic>
#include <condition_variable>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "base/clock.h"
#include "base/logging.h"
#include "client/endpoint.h"
#include "cluster/catch_up.h"
#include "cluster/consensus.h"
#include "cluster/contacts.h"
#include "cluster/envelope.h"
#include "cluster/leader_watch.h"
#include "cluster/peer_links.h"
#include "cluster/placement.h"
#include "cluster/read_barrier.h"
#include "cluster/store_watch.h"
#include "cluster/stored_log.h"
#include "shard/record_log.h"

namespace kalamdb::cluster {

// The position that stands for the data of the first node. The first entry of the log follows it.
inline constexpr uint64_t kFirstIndex = 1;

struct NodeOptions {
  std::string cluster_id;
  uint64_t id = 0;
  std::string address;  // URL of this node's API, as others reach it
  std::vector<Peer> peers;
  unsigned election_millis = 500, heartbeat_millis = 100;
  std::string key;  // what nodes show each other
  std::string zone;
  unsigned voters = 3;
  std::string data_path;
};

// The key of a cluster, from the secret that all its nodes share.
std::string ClusterKey(std::string_view secret, std::string_view cluster_id);

// What a server of the cluster does.
enum class Duty : uint8_t {
  kFollow,  // applies the log, and asks the leader for the rest
  kLead,    // decides
  kCopy,    // its data is too old for the log: it needs a copy
  kEnd,     // its log is broken
};

struct NodeStatus {
  uint64_t term = 0, leader = 0, last = 0, committed = 0, applied = 0, base = 0;
  bool leads = false;
  int64_t millis_since_quorum = -1;  // -1: does not lead
  struct Other {
    Member member;
    uint64_t match = 0;
    uint64_t applied = 0;  // the leader knows it of all nodes, the others of themselves
    std::string_view role = "leader", status = "active";  // as system.cluster shows them
  };
  std::vector<Other> members;  // includes this node
};

// Thread-safe.
class Node final : public shard::RecordLog, private ConsensusHost {
 public:
  // StoredLog::Begin was called for `log`. `clock` and `logger` must outlive the node.
  static Result<std::unique_ptr<Node>> Start(const NodeOptions& options,
                                             std::unique_ptr<StoredLog> log, const Clock* clock,
                                             Logger* logger);
  ~Node() override;

  // Readable when the server has to be put together anew, for another duty or for another term.
  [[nodiscard]] int alarm() const { return alarm_; }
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
  [[nodiscard]] bool StoreHangs() const { return store_watch_.Hangs(Now()); }
  [[nodiscard]] const NodeOptions& options() const { return options_; }
  [[nodiscard]] NodeStatus status() const;
  // URL of the leader's API; empty: nobody is known to lead, or this node is not ready to.
  [[nodiscard]] std::string LeaderAddress() const;
  // Whether no other node can have led meanwhile, so that what is read here is the newest.
  [[nodiscard]] bool HoldsLeaderLease() const;
  // Whether this node receives changes and has all earlier ones, so that its live queries are at
  // most a few heartbeats old.
  [[nodiscard]] bool IsCurrent() const;
  // On a follower: calls `done` once the store has all that the cluster has committed by now. It
  // runs on any thread, and must not block. Interrupt drops it.
  void WhenAllApplied(std::function<void()> done);
  // On the leader: adds a node. Its vote counts once it has the log.
  Status Join(const Peer& peer);
  // Another node is copying the data: for a while the log is cut only at its largest size.
  void HoldLog();
  [[nodiscard]] bool HoldsLog() const { return Now() < holds_log_until_; }
  // On the leader: hands the lead to `to`, or to any suitable node if `to` is 0. New requests wait.
  // Running requests may finish first, except `own_requests`, which are waiting for this call.
  Status HandOver(uint64_t to, size_t own_requests);
  // On the leader: moves the vote of node `id` to a standby, and waits until that is done.
  Status Drain(uint64_t id);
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
  // On the leader: as Agree, for an entry of file_entry.h.
  Status AgreeOnFiles(std::string entry);
  // On the leader: removes a node that is gone from the cluster. Waits until that is agreed on. A
  // removed node that is started again joins again.
  Status Remove(uint64_t id);
  Status CheckpointLog(const std::string& directory) { return log_->Checkpoint(directory); }
  // Frees the entries that are kept in memory; for the quiet step. Blocks.
  void ReleaseMemory();

  // --- threads that forward requests
  LeaderWatch& watch() { return watch_; }
  [[nodiscard]] TicketOutcome Outcome(const LeaderWatch::Attempt& attempt) const;
  [[nodiscard]] int64_t MillisWithoutLeader() const;

  // --- I/O threads
  // Whether this node may answer a request as the leader. If so, Release follows the answer.
  [[nodiscard]] bool Admit(const std::optional<Ticket>& ticket);
  void Release();
  // Whether a node with this ReplicaState::history belongs to the same cluster.
  [[nodiscard]] bool SharesHistory(uint64_t history) const { return history == history_; }
  // A member of another cluster with the same name and key takes this node for one of its own. If
  // this node is alone in its cluster, it was made the first by mistake, and ends.
  void OnForeignMember();
  // The value of kTraitsHeader.
  [[nodiscard]] std::string traits() const;
  // The body of a request to kMessagesPath. `reply` gets the answer, later and on
  // another thread: so a node hears from the others while its own server is put together.
  using Reply = std::function<void(std::string body)>;
  Status Receive(std::string_view body, Reply reply);

  // --- shard::RecordLog
  Status Agree(shard::CommitRecord* record) override;
  Result<std::string> Next(uint64_t* position) override;
  void Interrupt() override;
  void SetBusy(bool busy) override;
  void OnDurable(uint64_t position) override;
  [[nodiscard]] bool WantsSync() const override { return wants_sync_; }
  void OnBehind() override;

 private:
  static constexpr int64_t kNever = INT64_MAX;
  struct Arrival {
    Envelope envelope;
    Reply reply;
  };

  Node(const NodeOptions& options, std::unique_ptr<StoredLog> log, const Clock* clock,
       Logger* logger);
  void Send(uint64_t to, std::string message) override;
  size_t RoomFor(uint64_t to) override;
  void OnCommitted(uint64_t index) override;
  void OnLeftBehind() override;

  void Run();
  void WakeThread();
  // Handles the arrivals and what is due, and then wakes the threads that this concerns.
  void WorkAndUnlock(std::unique_lock<std::mutex>* lock);
  void Work(int64_t now);
  // False: the node leaves the cluster.
  bool Handle(const Arrival& arrival, int64_t now);
  // Checks a body and adds it to `arrived_`.
  Status Enqueue(std::string_view body, Reply reply);
  // On the thread of the link to node `id`.
  void OnAnswer(uint64_t id, std::string_view traits, std::string_view body);
  // Does the node's periodic work apart from the log.
  void UpdateDuty(int64_t now);
  // On the leader: hands the lead over if its store hangs. Returns whether it has begun to.
  bool YieldIfHung(int64_t now);
  std::vector<Replica> Replicas(int64_t now);
  // On the leader: adds nodes that asked to join, and chooses the voters (placement.h).
  void UpdateMembers(int64_t now);
  // Proposes the change. An error of the log ends the node; a refusal does not.
  Status ChangeMembers(const std::vector<Member>& members, int64_t now);
  [[nodiscard]] bool Leads() const {
    return duty_ == Duty::kLead && replica_->role() == Consensus::Role::kLeader;
  }
  // Whether the entry that this node proposed as `index` in `term` is committed. Another leader may
  // have put its own entry there.
  [[nodiscard]] bool IsCommitted(uint64_t index, uint64_t term) const;
  // Ends the live queries of a node that hears nothing of a leader any more.
  void UpdateReaders();
  // A node that the cluster does not know tells the others where it is.
  void AskToJoin(int64_t now);
  void SetDuty(Duty duty);
  // Logs an error of the replica. False: it is fatal, and the node leaves the cluster.
  bool KeepRunningAfter(const Status& status);
  // The body of a request to node `to`, or of an answer to it.
  std::string Wrap(uint64_t to, std::vector<std::string> messages);
  PeerLink* LinkTo(uint64_t id);
  std::unique_ptr<PeerLink> OpenLink(uint64_t id, client::Endpoint endpoint);
  Status CheckPosition(uint64_t position);
  // The node that should lead after this one, of those that have applied entry `least`; 0: none.
  [[nodiscard]] uint64_t Successor(uint64_t least = 0) const;
  // Tells the threads that do not take mutex_ what has changed.
  void Publish();
  void Compact(int64_t now);
  // Lowers `cut` to spare the entries that the store or a running node lacks.
  [[nodiscard]] uint64_t SafeCut(uint64_t cut, int64_t now) const;
  Status CutLog(uint64_t cut, int64_t now);
  Status Transfer(uint64_t to);
  // Appends an entry and waits until it is committed; errors as of Agree.
  Status Commit(std::string data, std::unique_lock<std::mutex>* lock);
  void OnTraits(uint64_t id, std::string_view traits);
  [[nodiscard]] bool HasLease() const;  // the caller holds inbox_mutex_
  [[nodiscard]] int64_t Now() const { return clock_->MonotonicMicros() / 1000; }
  [[nodiscard]] bool Serves(Duty duty) const { return duty_ == duty && served_ == epoch_; }

  const NodeOptions options_;
  const Clock* const clock_;
  Logger* const logger_;
  const int alarm_;
  const int64_t started_;
  const uint64_t history_;
  LeaderWatch watch_;
  StoreWatch store_watch_;
  ReadBarrier read_barrier_;  // its waits end and are dropped under mutex_

  // Held while the log is written: not for I/O threads.
  mutable std::mutex mutex_;
  std::condition_variable changed_;  // what Agree and Next wait for
  // --- under mutex_
  const std::unique_ptr<StoredLog> log_;
  std::unique_ptr<Consensus> replica_;
  PeerLinks links_;
  uint64_t committed_ = 0;
  uint64_t durable_ = 0;  // see OnDurable
  uint64_t applied_ = 0;  // by the server that follows
  CatchUp catch_up_;
  Duty duty_ = Duty::kFollow;
  uint64_t epoch_ = 1;         // rises with every new duty
  uint64_t served_ = 0;        // the epoch for which the running server was opened
  uint64_t leads_in_ = 0;      // the term of Duty::kLead
  uint64_t barrier_ = 0;       // the entry with which that term began
  uint64_t barrier_term_ = 0;  // the term of `barrier_`
  uint64_t answering_ = 0;     // whose request is being answered, with `answer_`
  std::vector<std::string> answer_;
  int64_t asks_again_ = 0;  // when it asks to join once more
  int64_t leads_since_ = 0;
  int64_t announce_at_ = kNever;  // when the others hear of the last commit
  uint64_t greeted_in_ = 0;       // the term whose leader was asked for its traits
  std::set<uint64_t> drained_;    // in this term
  bool working_ = false;          // within WorkAndUnlock, which tells of commits itself
  bool left_behind_ = false;
  bool hands_over_ = false;
  bool interrupted_ = false;
  bool serves_readers_ = false;  // IsCurrent, when it was looked at last

  // Held for moments only; taken after mutex_.
  mutable std::mutex inbox_mutex_;
  std::condition_variable wake_;  // of the thread
  std::condition_variable released_;
  // --- under inbox_mutex_
  size_t admitted_ = 0;  // requests between Admit and Release
  TicketMarks marks_;
  std::vector<Arrival> arrived_;
  Contacts contacts_;
  std::map<uint64_t, std::string> joining_;
  uint64_t term_ = 0, leader_ = 0;
  NodeStatus published_;      // without times
  bool may_lead_ = false;     // it leads, and has not begun to hand over
  bool caught_up_ = false;    // with what the leader has told
  int64_t led_at_ = 0;        // when a leader was last heard of; 0: never
  int64_t due_ = 0;           // when Work has to run without an arrival
  int64_t sleeps_until_ = 0;  // when the thread looks at `due_` again
  bool stopping_ = false;
  bool work_waits_ = false;

  std::atomic<int64_t> holds_log_until_ = 0;
  std::atomic<bool> met_foreign_member_ = false;
  std::atomic<bool> wants_sync_ = false;
  std::thread thread_;
};

}  // namespace kalamdb::cluster
