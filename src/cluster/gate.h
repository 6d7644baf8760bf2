// The side of a node that faces the network: it admits requests while the node holds the lease, and
// takes the messages of other nodes.
//
// I/O threads must not wait for the log. So the gate has a lock of its own, and knows of the
// replica only what the node has published.
#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "client/endpoint.h"
#include "cluster/catch_up.h"
#include "cluster/contacts.h"
#include "cluster/envelope.h"
#include "cluster/leader_watch.h"
#include "cluster/node_options.h"
#include "cluster/read_barrier.h"
#include "cluster/ticket.h"
#include "cluster/wakeup.h"

namespace kalamdb::cluster {

struct NodeStatus {
  uint64_t term = 0, leader = 0, last = 0, committed = 0, applied = 0, base = 0;
  bool leads = false;                // and takes requests: see Duties::MayAdmit
  int64_t millis_since_quorum = -1;  // -1: does not lead
  struct Other {
    Member member;
    uint64_t match = 0;
    uint64_t applied = 0;  // the leader knows it of all nodes, the others of themselves
    std::string_view role = "leader", status = "active";  // as system.cluster shows them
    std::string program = {};                             // its version; empty: not known
    bool away = false;  // this node should hear from it, and has not lately
  };
  std::vector<Other> members;  // includes this node
};

Status NotLeader();

// Thread-safe. Its lock is held for moments only. It is taken after the node's, and before those of
// LeaderWatch and ReadBarrier.
class Gate {
 public:
  using Reply = std::function<void(std::string body)>;
  struct Arrival {
    Envelope envelope;
    Reply reply;  // empty: the envelope is itself an answer
  };

  // All pointers outlive it. `wakeup`: of the thread that calls TakeArrivals.
  Gate(const NodeOptions* options, uint64_t history, const Clock* clock, Wakeup* wakeup,
       ReadBarrier* read_barrier);
  [[nodiscard]] const NodeOptions& options() const { return options_; }

  // --- requests of clients
  // Whether no other node can have led meanwhile, so that what is read here is the newest.
  [[nodiscard]] bool HoldsLeaderLease() const;
  // Whether this node may answer a request as the leader. If so, Release follows the answer.
  [[nodiscard]] bool Admit(const std::optional<Ticket>& ticket);
  void Release();
  // Whether clients use this node now. The few requests of a monitor do not count.
  [[nodiscard]] bool IsBusy() const;
  // Whether this node receives changes and has all earlier ones, so that its live queries are at
  // most a few heartbeats old.
  [[nodiscard]] bool IsCurrent() const;
  // URL of the leader's API; empty: nobody is known to lead, or this node is not ready to.
  [[nodiscard]] std::string LeaderAddress() const;
  // Whether a leader was heard of within LeaderWatch::kLeaderWait, or this node has just started.
  [[nodiscard]] bool HearsLeader() const;
  // Whether a request that arrived at `since` may go on waiting for a leader.
  [[nodiscard]] bool IsWorthWaitingForLeader(std::chrono::steady_clock::time_point since) const;
  // Of another node's API. All of them share one copy of the trusted certificates.
  [[nodiscard]] Result<client::Endpoint> EndpointOf(std::string_view address) const;
  LeaderWatch& watch() { return watch_; }
  [[nodiscard]] NodeStatus status() const;

  // --- requests of other nodes
  [[nodiscard]] uint64_t history() const { return history_; }  // see ReplicaState
  // A member of another cluster with the same name and key takes this node for one of its own. If
  // this node is alone in its cluster, it was made the first by mistake, and ends.
  void OnForeignMember();
  // The value of kTraitsHeader.
  [[nodiscard]] std::string traits() const;
  // The body of a request to kMessagesPath. `reply` gets the answer, later and on another thread:
  // so a node hears from the others while its own server is put together.
  Status Receive(std::string_view body, Reply reply);
  // On the leader: adds a node. Its vote counts once it has the log.
  Status Join(const Peer& peer);

  // --- the node's links
  // The body of a request to node `to`, or of an answer to it.
  std::string Wrap(uint64_t to, std::vector<std::string> messages);
  // As Receive, for the answer of node `id`. It wakes nobody: the caller sees to the arrival.
  Status ReceiveAnswer(uint64_t id, NodeTraits traits, std::string_view body);

  // --- the node, while it holds the node's lock
  std::vector<Arrival> TakeArrivals();
  // The replica has worked on the envelope. `match`: of its sender. `timer_start`: see
  // Consensus::election_timer_start.
  void OnHandled(const Envelope& envelope, uint64_t committed, uint64_t match, int64_t timer_start,
                 int64_t now);
  bool TakeForeignMember() { return met_foreign_member_.exchange(false); }
  // `status` lacks what only the gate knows: millis_since_quorum, and role, status and applied of
  // the members. `applied`: by the server that follows. `served`: see Duties::IsServed.
  void Publish(NodeStatus status, uint64_t applied, bool served);
  // Admits nothing more, until Publish says that the node leads.
  void Close();
  // A new server has to catch up with the leader before it is current.
  void OnNewServer();
  // Names the tickets that were admitted so far in the record.
  void MarkTickets(shard::CommitRecord* record) const;
  // Returns `use(contacts)`, which runs under the gate's lock and must not block.
  template <typename Use>
  auto WithContacts(Use use) {
    const std::lock_guard lock(mutex_);
    return use(contacts_);
  }

  // Waits until at most `requests` are between Admit and Release. Not under the node's lock, which
  // they need for their commits.
  void WaitForReleases(size_t requests, std::chrono::milliseconds most);

 private:
  // The caller holds mutex_.
  Status LetJoin(const Peer& peer);
  void NoteRequest(int64_t now);
  Status Enqueue(std::string_view body, Reply reply);
  [[nodiscard]] bool HasLease(int64_t now) const;  // the caller holds mutex_
  [[nodiscard]] int64_t Now() const { return clock_->MonotonicMicros() / 1000; }

  const NodeOptions& options_;
  const uint64_t history_;
  const Clock* const clock_;
  const int64_t started_;
  Wakeup* const wakeup_;
  ReadBarrier* const read_barrier_;
  const std::shared_ptr<client::TrustStore> trust_;
  LeaderWatch watch_;
  std::atomic<bool> met_foreign_member_ = false;

  mutable std::mutex mutex_;
  std::condition_variable released_;
  // --- under mutex_
  NodeStatus published_;  // see Publish for what it lacks
  Contacts contacts_;
  std::vector<Arrival> arrived_;
  size_t admitted_ = 0;                         // requests between Admit and Release
  uint64_t requests_ = 0;                       // that were ever admitted
  int64_t counted_since_ = 0, busy_until_ = 0;  // see NoteRequest
  TicketMarks marks_;
  CatchUp catch_up_;
  bool caught_up_ = false;  // with what the leader has told
  int64_t led_at_ = 0;      // when a leader was last heard of; 0: never
};

}  // namespace kalamdb::cluster
