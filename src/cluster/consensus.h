// One replica of a Raft group: the consensus library between a log and messages.
//
// It has no thread, no clock and no socket. Its owner passes in events with their time, and
// implements ConsensusHost. So the same code runs in the server and in a simulator.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "cluster/members.h"
#include "cluster/replica_log.h"

struct raft;
struct raft_append_entries_result;
struct raft_entry;
struct raft_event;
struct raft_message;
struct raft_update;

namespace kalamdb::cluster {

struct ReceivedMessage;

// Carries out the decisions of a replica. The replica calls the host from within its own functions,
// so the host must not call back.
class ConsensusHost {
 public:
  virtual ~ConsensusHost() = default;
  // The message may be lost, delayed or delivered twice.
  virtual void Send(uint64_t to, std::string message) = 0;
  // How many bytes of entries the way to that node takes now. If it takes any, it takes one entry
  // of any size. The rest is sent when the node has answered.
  [[nodiscard]] virtual size_t RoomFor(uint64_t to) = 0;
  // Entries up to `index` stay for ever, on every replica.
  virtual void OnCommitted(uint64_t index) = 0;
  // The leader's log does not go back as far as this replica's end: only a copy of the data helps.
  virtual void OnLeftBehind() = 0;
};

struct ConsensusOptions {
  uint64_t id = 0;
  std::string address;
  unsigned election_millis = 500;  // a replica waits up to twice as long
  unsigned heartbeat_millis = 125;
  unsigned seed = 1;
  // Of the newest entries, which messages take from memory; older ones are read from the log.
  size_t cache_bytes = 4 << 20;
};

// Not thread-safe. Times are milliseconds of a clock that never goes back. An error of the log ends
// the replica: nothing works any more but the destructor.
class Consensus {
 public:
  enum class Role : uint8_t { kFollower, kCandidate, kLeader };
  // Entries on their way to one follower.
  static constexpr unsigned kMaxInFlight = 64;

  // `log` and `host` outlive it. The log must have a base with members.
  static Result<std::unique_ptr<Consensus>> Start(const ConsensusOptions& options, ReplicaLog* log,
                                                  ConsensusHost* host, int64_t now);
  ~Consensus();

  // Entries that arrive together are stored with one sync. One damaged message drops all.
  Status Receive(uint64_t from, std::span<const std::string> messages, int64_t now);
  // The time of due() has come.
  Status OnTime(int64_t now);
  // Makes a leader send its heartbeats now, before they are due.
  Status SendHeartbeats(int64_t now);
  // On a leader: a heartbeat that names no entry, so that it may overtake other messages.
  [[nodiscard]] std::string BareHeartbeat() const;
  [[nodiscard]] int64_t due() const;
  // On a follower: when it last heard of its leader in a way that puts off an election.
  [[nodiscard]] int64_t election_timer_start() const;
  // The index of the new entry, which may still be lost; kUnavailable when this is not the leader.
  Result<uint64_t> Propose(EntryKind kind, std::string data, int64_t now);
  // One change at a time: kRetry while another is under way.
  Status ChangeMembers(const std::vector<Member>& members, int64_t now);
  // Tries to make `to` the leader, or the best candidate if `to` is 0.
  Status Transfer(uint64_t to, int64_t now);

  [[nodiscard]] Role role() const;
  [[nodiscard]] uint64_t term() const;
  [[nodiscard]] uint64_t leader() const;  // of this term; 0: unknown
  [[nodiscard]] uint64_t committed() const;
  [[nodiscard]] uint64_t last() const;  // index of the newest entry
  [[nodiscard]] std::vector<Member> members() const;
  // These two copy no list, so they may be called for each message. Empty: it is no member.
  [[nodiscard]] std::string AddressOf(uint64_t member) const;
  [[nodiscard]] bool HasMemberAt(std::string_view address) const;
  // As of the last change that was committed, for LogBase.
  [[nodiscard]] Result<LogBase> BaseAt(uint64_t index) const;
  // The entry of that change: the log cannot be cut before it.
  [[nodiscard]] uint64_t members_index() const;
  // How far the log of a member is known to agree; 0 on followers.
  [[nodiscard]] uint64_t match(uint64_t member) const;
  // On a leader: whether the member's log has the last committed change of members.
  [[nodiscard]] bool KnowsMembers(uint64_t member) const;
  // The log was cut to a new base.
  Status OnBase(const LogBase& base, int64_t now);
  Result<LogEntry> Read(uint64_t index) const;
  // Frees the entries that it keeps in memory; the log has them all.
  void ReleaseMemory();
  [[nodiscard]] size_t cached_bytes() const { return recent_bytes_; }

 private:
  Consensus(ReplicaLog* log, ConsensusHost* host);
  Status ReceiveOne(ReceivedMessage* received, int64_t now);
  Status CommitFormerChange(const ReceivedMessage& received, int64_t now);
  // Whether it refuses entries that the follower is known to have. The library must not see it.
  [[nodiscard]] bool ContradictsMatch(uint64_t from,
                                      const raft_append_entries_result& result) const;
  void ForgetMatchIfRefusalsLast(uint64_t from, const raft_append_entries_result& result,
                                 int64_t now);
  Status StepAsVoter(raft_event* event, int64_t now);
  Status Step(raft_event* event, int64_t now);
  // What the library wants done. Any error ends the replica: kStorage.
  Status ApplyUpdate(const raft_update& update, int64_t now);
  Status StoreAndSend(const raft_update& update, int64_t now);
  // Puts entries into the cache from which messages are built. The views last until its next change.
  std::vector<EntryView> Remember(uint64_t first, std::span<const raft_entry> entries);
  // As ReplicaLog::Scan, including the entries that are not stored yet.
  Status Scan(uint64_t first, const ReplicaLog::Visit& visit) const;
  // Those entries of an AppendEntries message for which there is room.
  Result<std::vector<LogEntry>> TakeEntries(const raft_message& message);
  Status ApplyMembers(uint64_t committed, int64_t now);

  ReplicaLog* const log_;
  ConsensusHost* const host_;
  std::unique_ptr<raft> raft_;
  bool started_ = false;
  int64_t votes_from_ = 0;           // when it answers candidates
  uint64_t led_in_ = 0;              // the latest term whose leader was heard
  uint64_t reported_commit_ = 0;     // committed, as the host knows
  std::set<uint64_t> open_changes_;  // entries that change members and are not yet committed
  std::map<uint64_t, int64_t> refusing_since_;  // by follower: when it first contradicted its match
  // The newest entries, whether or not they are on the disk yet.
  std::deque<LogEntry> recent_;
  uint64_t recent_first_ = 1;
  size_t recent_bytes_ = 0, max_recent_bytes_ = 0;
};

}  // namespace kalamdb::cluster
