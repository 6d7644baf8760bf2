// The part of a node that changes who belongs to the cluster, who votes and who leads.
#include <algorithm>

#include "cluster/node.h"

namespace kalamdb::cluster {
namespace {

constexpr int64_t kAskMillis = 1'000;
// A node may vote once it is at most this many entries behind the leader.
constexpr uint64_t kCaughtUp = 100;
// A node that is silent for longer is shown as offline.
constexpr int64_t kAwayMillis = 2'000;
// Running requests get this long to end before the lead is handed over.
constexpr std::chrono::milliseconds kDrainTime{1'000};

Status NotLeader() { return {ErrorCode::kUnavailable, "this node does not lead the cluster"}; }
Status NoMember(uint64_t id) {
  return NotFound(fmt::format("node {} does not belong to the cluster", id));
}
// A match index of 0 means that the node is still copying the data.
bool HasLog(uint64_t match, uint64_t committed) {
  return match != 0 && match + kCaughtUp >= committed;
}

}  // namespace

std::vector<Replica> Node::Replicas(int64_t now) {
  std::vector<Replica> replicas;
  const std::lock_guard lock(inbox_mutex_);
  for (const Member& member : replica_->members()) {
    if (member.id == options_.id) {
      replicas.push_back({member.id, options_.zone, member.votes, Replica::State::kReady});
      continue;
    }
    const Contacts::Contact& contact = contacts_[member.id];
    const bool gone = now >= std::max(contact.heard, leads_since_) + Contacts::kGoneMillis;
    // Replacing a lost voter takes priority over a request to drain a node.
    if (gone && member.votes) drained_.clear();
    if (gone) drained_.erase(member.id);
    const bool ready = contact.version != 0 && now < contact.confirms + options_.election_millis &&
                       HasLog(replica_->match(member.id), committed_) &&
                       replica_->KnowsMembers(member.id) && !contact.progress.stalled();
    replicas.push_back({member.id, contact.zone, member.votes,
                        gone || drained_.contains(member.id) ? Replica::State::kLeaving
                        : ready                              ? Replica::State::kReady
                                                             : Replica::State::kLate});
  }
  return replicas;
}

void Node::UpdateMembers(int64_t now) {
  std::vector<Member> members = replica_->members();
  bool changed = false;
  {
    const std::lock_guard lock(inbox_mutex_);
    for (const auto& [id, address] : std::exchange(joining_, {})) {
      // Two nodes with one address may have asked since the last turn. The second is refused when
      // it asks again.
      const auto there = std::ranges::find(members, address, &Member::address);
      if (there != members.end()) continue;
      const auto known = std::ranges::find(members, id, &Member::id);
      if (known == members.end()) {
        members.push_back({id, address, false});
      } else {
        known->address = address;
      }
      changed = true;
    }
  }
  for (Member& member : members) {
    if (member.id == options_.id && member.address != options_.address) {
      member.address = options_.address;
      changed = true;
    }
  }
  const uint64_t id = changed ? 0 : NextVoteChange(Replicas(now), options_.id, options_.voters);
  if (!changed && id == 0) return;
  const auto placed = std::ranges::find(members, id, &Member::id);
  if (id != 0) placed->votes = !placed->votes;
  if (ChangeMembers(members, now).ok() && id != 0) {
    logger_->Info("cluster", "node {} {}", id, placed->votes ? "votes" : "is a standby");
  }
}

Status Node::ChangeMembers(const std::vector<Member>& members, int64_t now) {
  Status status = replica_->ChangeMembers(members, now);
  if (status.code() != ErrorCode::kUnavailable) (void)KeepRunningAfter(status);
  return status;
}

void Node::AskToJoin(int64_t now) {
  if (now < asks_again_) return;
  asks_again_ = now + kAskMillis;
  for (const Member& member : replica_->members()) {
    if (member.id == options_.id && member.address == options_.address) return;
  }
  for (const Peer& peer : options_.peers) {
    if (PeerLink* const link = LinkTo(peer.id); link != nullptr) link->Send({});
  }
}

Status Node::Join(const Peer& peer) {
  // A leader that was replaced would give away a log that lacks what others have agreed on.
  if (!HoldsLeaderLease()) return NotLeader();
  {
    const std::lock_guard lock(inbox_mutex_);
    KDB_RETURN_IF_ERROR(contacts_.CheckIdentity(peer, Now()));
    joining_[peer.id] = peer.address;
  }
  WakeThread();
  return {};
}

uint64_t Node::Successor(uint64_t least) const {
  const std::lock_guard lock(inbox_mutex_);
  uint64_t best = 0;
  std::pair<uint64_t, uint64_t> most(least, 0);
  for (const Member& member : contacts_.members()) {
    const Contacts::Contact* const contact = contacts_.Find(member.id);
    if (!member.votes || member.id == options_.id || contact == nullptr) continue;
    if (Now() > contact->confirms + options_.election_millis || contact->progress.stalled()) {
      continue;
    }
    // A new leader applies all entries before it answers.
    const std::pair reached(contact->progress.applied(), replica_->match(member.id));
    if (reached < most) continue;
    best = member.id;
    most = reached;
  }
  return best;
}

bool Node::YieldIfHung(int64_t now) {
  if (!store_watch_.OpeningHangs(now) && !store_watch_.Hangs(now)) return false;
  // Only a node with all entries applied proves that its store works. Otherwise nodes that all
  // hang would pass the lead around.
  const uint64_t successor = Successor(/*least=*/committed_);
  if (successor == 0) return false;
  logger_->Repeated(LogLevel::kError, "cluster",
                    "the store of this node has done nothing for {} s: node {} is asked to lead",
                    kMostStalledMillis / 1000, successor);
  (void)Transfer(successor);  // if that fails, a later turn tries again
  return true;
}

Status Node::Transfer(uint64_t to) {
  // The others may elect `to` in spite of this node's lease, even much later. Only a new entry that
  // a majority has makes the lease good again.
  barrier_term_ = 0;
  Publish();
  return replica_->Transfer(to, Now());
}

Status Node::HandOver(uint64_t to, size_t own_requests) {
  std::unique_lock lock(mutex_);
  if (to == options_.id) return {};
  if (!Leads()) return NotLeader();
  if (hands_over_) return {ErrorCode::kUnavailable, "the lead is being handed over already"};
  if (to == 0) to = Successor();
  const std::vector<Member> members = replica_->members();
  if (std::ranges::none_of(members, [to](const Member& m) { return m.id == to && m.votes; })) {
    return {ErrorCode::kUnavailable,
            to == 0 ? "no other node can lead now" : "there is no such node, or it does not vote"};
  }
  if (const std::lock_guard inbox(inbox_mutex_); contacts_[to].progress.stalled()) {
    return {ErrorCode::kUnavailable, "that node does not apply the log: look at its disk"};
  }
  hands_over_ = true;
  Publish();
  lock.unlock();
  {
    std::unique_lock inbox(inbox_mutex_);
    released_.wait_for(inbox, kDrainTime, [&] { return admitted_ <= own_requests; });
  }
  lock.lock();
  Status done = duty_ == Duty::kLead ? Transfer(to) : NotLeader();
  if (done.ok()) {
    changed_.wait_for(lock, std::chrono::milliseconds(options_.election_millis),
                      [this] { return duty_ != Duty::kLead; });
    if (duty_ == Duty::kLead) done = {ErrorCode::kUnavailable, "that node does not take the lead"};
  }
  hands_over_ = false;
  Publish();
  return done;
}

Status Node::Remove(uint64_t id) {
  std::unique_lock lock(mutex_);
  if (!Leads()) return NotLeader();
  std::vector<Member> members = replica_->members();
  if (std::erase_if(members, [id](const Member& m) { return m.id == id; }) == 0) {
    return NoMember(id);
  }
  {
    const std::lock_guard inbox(inbox_mutex_);
    if (id == options_.id || contacts_.WasHeardRecently(id, Now())) {
      return InvalidOperation(fmt::format(
          "node {} is at work, or just was: it can be removed {} seconds after it has stopped", id,
          Contacts::kGoneMillis / 1000));
    }
    contacts_.Forget(id);
    joining_.erase(id);
  }
  KDB_RETURN_IF_ERROR(ChangeMembers(members, Now()));
  const uint64_t index = replica_->last(), term = replica_->term();
  links_.Close(id);
  changed_.wait_for(lock, std::chrono::milliseconds(Contacts::kGoneMillis),
                    [&] { return committed_ >= index || duty_ != Duty::kLead; });
  return IsCommitted(index, term)
             ? Status()
             : Status(ErrorCode::kOutcomeUnknown, "the other nodes have not agreed to it yet");
}

Status Node::Drain(uint64_t id) {
  std::unique_lock lock(mutex_);
  if (!Leads()) return NotLeader();
  if (id == options_.id) return InvalidOperation("that node leads: say CLUSTER STEPDOWN first");
  const std::vector<Replica> replicas = Replicas(Now());
  if (std::ranges::find(replicas, id, &Replica::id) == replicas.end()) return NoMember(id);
  const auto votes = [&] {
    return std::ranges::any_of(replica_->members(),
                               [id](const Member& m) { return m.id == id && m.votes; });
  };
  const auto others = std::ranges::count_if(replicas, [id](const Replica& r) {
    return r.id != id && r.state != Replica::State::kLeaving;
  });
  if (votes() && others < options_.voters) {
    return InvalidOperation("no standby can take the place of that node: start another node first");
  }
  drained_.insert(id);
  changed_.wait_for(lock, std::chrono::milliseconds(Contacts::kGoneMillis),
                    [&] { return !votes() || duty_ != Duty::kLead; });
  return votes() ? Status(ErrorCode::kOutcomeUnknown, "no standby has taken its place yet")
                 : Status();
}

NodeStatus Node::status() const {
  const std::lock_guard lock(inbox_mutex_);
  NodeStatus out = published_;
  const int64_t now = Now();
  if (out.leads) out.millis_since_quorum = now - contacts_.QuorumContact(now);
  const bool enough_voters =
      std::ranges::count(contacts_.members(), true, &Member::votes) >= options_.voters;
  for (NodeStatus::Other& other : out.members) {
    const Contacts::Contact* const contact = contacts_.Find(other.member.id);
    const bool heard =
        other.member.id == options_.id ||
        (contact != nullptr && contact->heard >= 0 && now <= contact->heard + kAwayMillis);
    const bool leads = other.member.id == out.leader;
    other.role = leads ? "leader" : other.member.votes ? "follower" : "learner";
    if (!heard) {
      // Followers hear from the leader alone.
      other.status = out.leader == options_.id || out.leader == 0 || leads ? "offline" : "unknown";
    } else {
      // Only the leader knows how far the others are.
      const bool known = out.leader == options_.id && !leads;
      const bool lags =
          known && (!HasLog(other.match, out.committed) || contact->progress.stalled());
      const bool stands_by = enough_voters && HasLog(other.match, out.committed);
      other.status = !lags && (other.member.votes || stands_by) ? "active" : "catching_up";
    }
  }
  return out;
}

}  // namespace kalamdb::cluster
