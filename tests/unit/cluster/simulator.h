// Some replicas of a group in one thread, with a clock, a network and disks that are made up from a
// seed: the same seed has the same course.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <random>
#include <set>
#include <string>
#include <vector>

#include "cluster/consensus.h"

namespace kalamdb::cluster {

// Outlives the replica that writes it, as a disk does.
class SimulatedLog final : public ReplicaLog {
 public:
  explicit SimulatedLog(const LogBase& base) {
    state_.term = state_.vote = 1;
    state_.base = base;
    state_.last = base.index;
  }
  [[nodiscard]] const ReplicaState& state() const override { return state_; }
  Status SetVote(uint64_t term, uint64_t vote) override;
  Status Append(uint64_t first, std::span<const EntryView> entries) override;
  Result<LogEntry> Read(uint64_t index) const override;
  Status Scan(uint64_t first, const Visit& visit) const override;
  Status SetBase(const LogBase& base) override;
  // The encoded list of members that the log ends with, whether or not it is committed.
  [[nodiscard]] const std::string& LatestMembers() const;

  int appends = 0;
  mutable int reads = 0;  // without those of Scan

 private:
  ReplicaState state_;
  std::map<uint64_t, LogEntry> entries_;
};

class Simulator {
 public:
  Simulator(unsigned seed, unsigned nodes);
  ~Simulator();

  // Lets so many milliseconds pass.
  void Run(int64_t millis);
  // What goes wrong, each with its chance in a thousand: of a message, or of a node in a second.
  struct Trouble {
    int lost = 0, doubled = 0, late = 0;
    int bundled = 0;  // it travels with an earlier message that is still on its way
    int crowded = 0;  // the way has room for few entries, or for none
    int crash = 0, partition = 0, compaction = 0, transfer = 0, members = 0;
    int next_change = 0;   // a leader changes members again as soon as a change is committed
    int least_voters = 2;  // that such changes leave
  };
  void set_trouble(const Trouble& trouble) { trouble_ = trouble; }
  // Ends partitions and starts every node.
  void Heal();
  // Ends partitions, stops the leader, or the node `otherwise` if nobody leads, and starts all others.
  void HealAllButOne(uint64_t otherwise);
  // Takes a copy of each node's disk.
  void SaveDisks();
  // Starts one node that does not lead on its saved disk. Raft promises nothing about entries that
  // a node forgets, so all other nodes must be settled.
  void RestoreAFollower();
  // Asks whoever leads to add an entry; false: nobody does.
  bool Propose(const std::string& data);

  // The first rule that was broken, in words; empty: none was.
  [[nodiscard]] const std::string& fault() const { return fault_; }
  // Committed, by index.
  [[nodiscard]] const std::map<uint64_t, LogEntry>& history() const { return history_; }
  // Whether every node knows all of it.
  [[nodiscard]] bool settled() const;
  [[nodiscard]] int copies() const { return copies_; }
  // The replica of the newest leader; null: nobody leads.
  [[nodiscard]] const Consensus* leading();
  // How far each node is, in words.
  [[nodiscard]] std::string Describe() const;

 private:
  struct Node;
  struct Letter {
    uint64_t from, to;
    std::vector<std::string> messages;
  };
  [[nodiscard]] bool Happens(int in_a_thousand);
  [[nodiscard]] Node* leader();
  void Start(Node* node);
  void Stop(Node* node);
  void CopyFromLeader(Node* node);
  void Deliver(const Letter& letter);
  [[nodiscard]] int64_t NextMoment() const;
  void MakeTrouble();
  void ChangeAVote(Node* leader);
  void Check(Node* node, uint64_t committed);
  void Expect(bool holds, const std::string& rule);
  void Try(Node* node, const Status& status);

  std::mt19937 random_;
  int64_t now_ = 1000;
  Trouble trouble_;
  std::vector<std::unique_ptr<Node>> nodes_;
  std::multimap<int64_t, Letter> letters_;
  std::set<uint64_t> cut_off_;            // one side of a partition
  uint64_t stays_down_ = 0;               // a node; 0: none
  std::map<uint64_t, uint64_t> leaders_;  // by term
  std::map<uint64_t, LogEntry> history_;
  std::string fault_;
  int copies_ = 0;
};

}  // namespace kalamdb::cluster
