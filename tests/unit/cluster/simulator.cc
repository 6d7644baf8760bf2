#include "simulator.h"

#include <algorithm>

namespace kalamdb::cluster {

Status SimulatedLog::SetVote(uint64_t term, uint64_t vote) {
  state_.term = term;
  state_.vote = vote;
  return {};
}

Status SimulatedLog::Append(uint64_t first, std::span<const EntryView> entries) {
  ++appends;
  entries_.erase(entries_.lower_bound(first), entries_.end());
  for (const EntryView& entry : entries) entries_[first++] = entry.Copy();
  state_.last = first - 1;
  return {};
}

Result<LogEntry> SimulatedLog::Read(uint64_t index) const {
  ++reads;
  const auto found = entries_.find(index);
  if (found == entries_.end()) return NotFound(fmt::format("entry {}", index));
  return found->second;
}

Status SimulatedLog::Scan(uint64_t first, const Visit& visit) const {
  if (first <= state_.base.index) return NotFound(fmt::format("entry {}", first));
  for (auto it = entries_.lower_bound(first); it != entries_.end(); ++it) {
    if (!visit({it->second.term, it->second.kind, it->second.data})) break;
  }
  return {};
}

Status SimulatedLog::SetBase(const LogBase& base) {
  entries_.erase(entries_.begin(), entries_.upper_bound(base.index));
  state_.base = base;
  state_.last = std::max(state_.last, base.index);
  return {};
}

const std::string& SimulatedLog::LatestMembers() const {
  for (auto it = entries_.rbegin(); it != entries_.rend(); ++it) {
    if (it->second.kind == EntryKind::kMembers) return it->second.data;
  }
  return state_.base.members;
}

struct Simulator::Node final : ConsensusHost {
  Simulator* world;
  uint64_t id;
  std::unique_ptr<SimulatedLog> log;
  std::unique_ptr<SimulatedLog> saved_log;
  std::unique_ptr<Consensus> replica;  // null: the node is down
  bool left_behind = false;

  void Send(uint64_t to, std::string message) override {
    Simulator& w = *world;
    if (w.Happens(w.trouble_.lost)) return;
    if (w.Happens(w.trouble_.bundled)) {
      for (auto it = w.letters_.rbegin(); it != w.letters_.rend(); ++it) {
        if (it->second.from == id && it->second.to == to)
          return it->second.messages.push_back(message);
      }
    }
    const int copies = w.Happens(w.trouble_.doubled) ? 2 : 1;
    for (int i = 0; i < copies; ++i) {
      const int64_t most = w.Happens(w.trouble_.late) ? 3000 : 5;
      const int64_t delay = std::uniform_int_distribution<int64_t>(1, most)(w.random_);
      w.letters_.emplace(w.now_ + delay, Letter{id, to, {message}});
    }
  }
  size_t RoomFor(uint64_t) override {
    return world->Happens(world->trouble_.crowded) ? world->random_() % 3 * 15 : SIZE_MAX;
  }
  void OnCommitted(uint64_t index) override { committed = index; }
  void OnLeftBehind() override { left_behind = true; }
  uint64_t committed = 0;  // to be checked when the call has ended
  uint64_t checked = 0;
};

Simulator::Simulator(unsigned seed, unsigned nodes) : random_(seed) {
  std::vector<Member> members;
  for (uint64_t id = 1; id <= nodes; ++id) members.push_back({id, fmt::format("node{}", id)});
  const LogBase base{1, 1, 1, *EncodeMembers(members)};
  for (uint64_t id = 1; id <= nodes; ++id) {
    auto node = std::make_unique<Node>();
    node->world = this;
    node->id = id;
    node->log = std::make_unique<SimulatedLog>(base);
    Start(node.get());
    nodes_.push_back(std::move(node));
  }
}

Simulator::~Simulator() = default;

bool Simulator::Happens(int in_a_thousand) {
  return std::uniform_int_distribution<int>(0, 999)(random_) < in_a_thousand;
}

void Simulator::Expect(bool holds, const std::string& rule) {
  if (!holds && fault_.empty()) fault_ = fmt::format("at {} ms: {}", now_, rule);
}

void Simulator::Try(Node* node, const Status& status) {
  if (status.ok()) return Check(node, node->committed);
  if (status.code() == ErrorCode::kUnavailable || status.code() == ErrorCode::kRetry) return;
  Expect(false, fmt::format("node {}: {}", node->id, status.message()));
}

void Simulator::Start(Node* node) {
  ConsensusOptions options;
  options.id = node->id;
  options.address = fmt::format("node{}", node->id);
  options.seed = static_cast<unsigned>(random_());
  node->committed = node->checked = node->log->state().base.index;
  auto started = Consensus::Start(options, node->log.get(), node, now_);
  Expect(started.ok(), "a node does not start: " + std::string(started.status().message()));
  if (started.ok()) node->replica = started.Take();
}

void Simulator::Stop(Node* node) { node->replica.reset(); }

Simulator::Node* Simulator::leader() {
  Node* found = nullptr;
  for (const auto& node : nodes_) {
    if (node->replica == nullptr || node->replica->role() != Consensus::Role::kLeader) continue;
    if (found == nullptr || node->replica->term() > found->replica->term()) found = node.get();
  }
  return found;
}

const Consensus* Simulator::leading() {
  const Node* const node = leader();
  return node == nullptr ? nullptr : node->replica.get();
}

// As a server does that finds itself left behind: its data and its log become those of the leader.
void Simulator::CopyFromLeader(Node* node) {
  Node* const from = leader();
  if (from == nullptr || from == node) return;
  const ReplicaState& own = node->log->state();
  auto copy = std::make_unique<SimulatedLog>(*from->log);
  const uint64_t term = std::max(own.term, copy->state().term);
  // It has given its vote of that term away.
  if (!copy->SetVote(term, own.term == term && own.vote != 0 ? own.vote : from->id).ok()) return;
  Stop(node);
  node->log = std::move(copy);
  node->left_behind = false;
  ++copies_;
  Start(node);
}

// Who looks at committed entries sees the same on every node, for ever.
void Simulator::Check(Node* node, uint64_t committed) {
  for (; node->checked < committed; ++node->checked) {
    const uint64_t index = node->checked + 1;
    const Result<LogEntry> entry = node->replica->Read(index);
    if (!entry.ok())
      return Expect(false, fmt::format("node {} has lost entry {}", node->id, index));
    const auto [known, is_new] = history_.try_emplace(index, *entry);
    Expect(known->second.term == entry->term && known->second.data == entry->data,
           fmt::format("node {} has another entry {}", node->id, index));
  }
  const uint64_t named = node->replica->leader();
  if (named == 0) return;
  const auto [first, is_new] = leaders_.try_emplace(node->replica->term(), named);
  Expect(first->second == named, fmt::format("two leaders in term {}", first->first));
}

void Simulator::Deliver(const Letter& letter) {
  if (cut_off_.contains(letter.from) != cut_off_.contains(letter.to)) return;
  for (const auto& node : nodes_) {
    if (node->id != letter.to || node->replica == nullptr) continue;
    const uint64_t last_change = node->replica->members_index();
    Try(node.get(), node->replica->Receive(letter.from, letter.messages, now_));
    if (node->replica->members_index() != last_change && node.get() == leader() &&
        Happens(trouble_.next_change)) {
      ChangeAVote(node.get());
    }
    if (node->left_behind) CopyFromLeader(node.get());
  }
}

void Simulator::ChangeAVote(Node* leader) {
  std::vector<Member> members = leader->replica->members();
  Member& changed = members[random_() % members.size()];
  const auto voters = std::ranges::count_if(members, &Member::votes);
  if (changed.votes && (voters <= trouble_.least_voters || changed.id == leader->id)) return;
  changed.votes = !changed.votes;
  Try(leader, leader->replica->ChangeMembers(members, now_));
}

void Simulator::MakeTrouble() {
  for (const auto& node : nodes_) {
    if (node->replica == nullptr) {
      if (Happens(500) && node->id != stays_down_) Start(node.get());
      continue;
    }
    Expect(*EncodeMembers(node->replica->members()) == node->log->LatestMembers(),
           fmt::format("node {} has other members than its log", node->id));
    if (Happens(trouble_.crash)) {
      Stop(node.get());
      continue;
    }
    if (Happens(trouble_.compaction) && node->checked > node->log->state().base.index) {
      const Result<LogBase> base = node->replica->BaseAt(node->checked);
      if (base.ok()) Try(node.get(), node->replica->OnBase(*base, now_));
    }
    Try(node.get(), node->replica->SendHeartbeats(now_));
    if (node->replica->role() == Consensus::Role::kLeader && Happens(trouble_.crowded)) {
      for (const Member& member : node->replica->members()) {
        if (member.id != node->id) node->Send(member.id, node->replica->BareHeartbeat());
      }
    }
    if (Happens(trouble_.transfer)) Try(node.get(), node->replica->Transfer(0, now_));
    if (Happens(trouble_.members) && node->replica->role() == Consensus::Role::kLeader) {
      ChangeAVote(node.get());
    }
  }
  if (cut_off_.empty() && Happens(trouble_.partition)) {
    for (const auto& node : nodes_) {
      if (Happens(400)) cut_off_.insert(node->id);
    }
  } else if (Happens(400)) {
    cut_off_.clear();
  }
}

// The next millisecond in which something happens.
int64_t Simulator::NextMoment() const {
  int64_t next = (now_ / 1000 + 1) * 1000;
  if (!letters_.empty()) next = std::min(next, letters_.begin()->first);
  for (const auto& node : nodes_) {
    if (node->replica != nullptr) next = std::min(next, node->replica->due());
  }
  return std::max(next, now_ + 1);
}

void Simulator::Run(int64_t millis) {
  for (const int64_t end = now_ + millis; now_ < end && fault_.empty();
       now_ = std::min(end, NextMoment())) {
    while (!letters_.empty() && letters_.begin()->first <= now_) {
      const Letter letter = std::move(letters_.begin()->second);
      letters_.erase(letters_.begin());
      Deliver(letter);
    }
    for (const auto& node : nodes_) {
      if (node->replica != nullptr && node->replica->due() <= now_) {
        Try(node.get(), node->replica->OnTime(now_));
      }
    }
    if (now_ % 1000 == 0) MakeTrouble();
  }
}

void Simulator::Heal() {
  trouble_ = {};
  cut_off_.clear();
  stays_down_ = 0;
  for (const auto& node : nodes_) {
    if (node->replica == nullptr) Start(node.get());
  }
}

void Simulator::HealAllButOne(uint64_t otherwise) {
  Node* const lost = leader() != nullptr ? leader() : nodes_[otherwise - 1].get();
  Heal();
  Stop(lost);
  stays_down_ = lost->id;
}

void Simulator::SaveDisks() {
  for (const auto& node : nodes_) node->saved_log = std::make_unique<SimulatedLog>(*node->log);
}

// Chooses the disk with the most entries that were never committed: the leader has to find out
// where they begin.
void Simulator::RestoreAFollower() {
  const auto divergent = [this](const Node& node) {
    const SimulatedLog& log = *node.saved_log;
    int count = 0;
    for (uint64_t index = log.state().base.index + 1; index <= log.state().last; ++index) {
      const auto committed = history_.find(index);
      count += committed == history_.end() || committed->second.term != log.Read(index)->term;
    }
    return count;
  };
  Node* chosen = nullptr;
  for (const auto& node : nodes_) {
    if (node.get() == leader()) continue;
    if (chosen == nullptr || divergent(*node) > divergent(*chosen)) chosen = node.get();
  }
  Stop(chosen);
  chosen->log = std::move(chosen->saved_log);
  Start(chosen);
}

bool Simulator::Propose(const std::string& data) {
  Node* const node = leader();
  if (node == nullptr) return false;
  const Result<uint64_t> index = node->replica->Propose(EntryKind::kRecord, data, now_);
  Try(node, index.status());
  return index.ok();
}

std::string Simulator::Describe() const {
  std::string out = fmt::format("{} entries;", history_.size());
  for (const auto& node : nodes_) {
    out += fmt::format(" node {}", node->id);
    if (node->replica == nullptr) {
      out += " is down;";
      continue;
    }
    const Consensus& r = *node->replica;
    out += fmt::format(" role {} term {} leader {} base {} last {} committed {}, matches",
                       static_cast<int>(r.role()), r.term(), r.leader(),
                       node->log->state().base.index, r.last(), r.committed());
    for (const Member& m : r.members())
      out += fmt::format(" {}{}:{}", m.id, m.votes ? "" : "-", r.match(m.id));
    out += ";";
  }
  return out;
}

bool Simulator::settled() const {
  return std::all_of(nodes_.begin(), nodes_.end(), [this](const auto& node) {
    return node->replica != nullptr && !history_.empty() &&
           node->checked == history_.rbegin()->first;
  });
}

}  // namespace kalamdb::cluster
