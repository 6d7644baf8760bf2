// The part of a node that changes who belongs to the cluster, who votes and who leads.
#include <algorithm>
#include <functional>
#include <set>

#include "cluster/catch_up.h"
#include "cluster/node.h"

namespace kalamdb::cluster {
namespace {

// Running requests get this long to end before the lead is handed over.
constexpr std::chrono::milliseconds kDrainTime{1'000};
// A node gets this long to catch up before it is refused the lead.
constexpr std::chrono::milliseconds kPatience{500};

void LogChanges(const std::vector<Member>& before, const std::vector<Member>& after, Logger* log) {
  for (const Member& member : after) {
    const auto old = std::ranges::find(before, member.id, &Member::id);
    if (old == before.end()) {
      log->Info("cluster", "node {} joins at {}", member.id, member.address);
    } else if (old->address != member.address) {
      log->Info("cluster", "node {} has moved to {}", member.id, member.address);
    } else if (old->votes != member.votes) {
      log->Info("cluster", "node {} {}", member.id, member.votes ? "votes" : "is a standby");
    }
  }
  for (const Member& member : before) {
    if (!std::ranges::contains(after, member.id, &Member::id)) {
      log->Info("cluster", "node {} is removed", member.id);
    }
  }
}

}  // namespace

std::vector<Replica> Node::Replicas(int64_t now) {
  return gate_.WithContacts(
      [&](Contacts& contacts) { return membership_.Judge(*replica_, committed_, &contacts, now); });
}

bool Node::IsBehind(uint64_t id) const { return !HasLog(replica_->match(id), committed_); }

uint64_t Node::CatchUpRateOf(uint64_t id, int64_t now) {
  // The node stores an entry and applies it too, which costs far more than a piece of a copied file.
  constexpr uint64_t kCostOfEntries = 4;
  if (!Leads() || !IsBehind(id) || !HasReadyMajority(Replicas(now))) return 0;
  return CatchUpRate() / kCostOfEntries;
}

void Node::UpdateMembers(int64_t now) {
  std::vector<Member> members = replica_->members();
  const bool changed =
      membership_.Enroll(gate_.WithContacts(std::mem_fn(&Contacts::TakeJoining)), &members);
  const uint64_t id = changed ? 0 : NextVoteChange(Replicas(now), options_.id, options_.voters);
  if (!changed && id == 0) return;
  const auto placed = std::ranges::find(members, id, &Member::id);
  if (id != 0) placed->votes = !placed->votes;
  (void)ChangeMembers(members, now);  // a later turn tries again
}

Status Node::ChangeMembers(const std::vector<Member>& members, int64_t now) {
  const std::vector<Member> before = replica_->members();
  Status status = replica_->ChangeMembers(members, now);
  if (status.ok()) LogChanges(before, members, logger_);
  if (status.code() != ErrorCode::kUnavailable) (void)KeepRunningAfter(status);
  return status;
}

void Node::AskToJoin(int64_t now) {
  if (!membership_.AsksToJoin(*replica_, now)) return;
  // The leader may have joined after this node's configuration was written.
  std::set<uint64_t> others;
  for (const Peer& peer : options_.peers) others.insert(peer.id);
  for (const Member& member : replica_->members()) others.insert(member.id);
  others.erase(options_.id);
  for (const uint64_t id : others) {
    if (PeerLink* const link = LinkTo(id); link != nullptr) link->Send({});
  }
}

uint64_t Node::Successor(uint64_t least) {
  return gate_.WithContacts([&](const Contacts& contacts) {
    return membership_.Successor(*replica_, contacts, least, Now());
  });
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
  duties_.OnTransfer();
  Publish();  // the lease must end before the request leaves
  return replica_->Transfer(to, Now());
}

Status Node::CheckSuccessor(uint64_t to) {
  if (!Leads()) return NotLeader();
  if (duties_.hands_over())
    return {ErrorCode::kUnavailable, "the lead is being handed over already"};
  const std::vector<Member> members = replica_->members();
  if (to == 0) return {ErrorCode::kUnavailable, "no other node can lead now"};
  const auto member = std::ranges::find(members, to, &Member::id);
  if (member == members.end()) return {ErrorCode::kUnavailable, "there is no such node"};
  if (!member->votes)
    return {ErrorCode::kUnavailable, "that node is a standby: only a voter can lead"};
  const Contacts::Contact contact =
      gate_.WithContacts([to](Contacts& contacts) { return contacts[to]; });
  if (membership_.IsSilent(contact, Now()))
    return {ErrorCode::kUnavailable, "that node does not answer"};
  if (contact.progress.stalled()) {
    return {ErrorCode::kUnavailable, "that node does not apply the log: look at its disk"};
  }
  return {};
}

Status Node::HandOver(uint64_t to, size_t own_requests) {
  std::unique_lock lock(mutex_);
  if (to == options_.id) return {};
  const bool named = to != 0;
  if (!named && Leads()) to = Successor();
  // Under load a node may be behind for a moment. Clients go on meanwhile.
  const auto waits = [&] { return named && CheckSuccessor(to).ok() && IsBehind(to); };
  if (!changed_.wait_for(lock, kPatience, std::not_fn(waits))) {
    return {ErrorCode::kUnavailable, "that node is still catching up"};
  }
  KDB_RETURN_IF_ERROR(CheckSuccessor(to));
  duties_.set_hands_over(true);
  Publish();
  lock.unlock();
  gate_.WaitForReleases(own_requests, kDrainTime);
  lock.lock();
  Status done = duties_.duty() == Duty::kLead ? Transfer(to) : NotLeader();
  if (done.ok()) {
    changed_.wait_for(lock, std::chrono::milliseconds(options_.election_millis),
                      [this] { return duties_.duty() != Duty::kLead; });
    if (duties_.duty() == Duty::kLead)
      done = {ErrorCode::kUnavailable, "that node does not take the lead"};
  }
  duties_.set_hands_over(false);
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
  const bool is_gone = gate_.WithContacts([&](Contacts& contacts) {
    return id != options_.id && membership_.IsGone(contacts[id], Now());
  });
  if (!is_gone) {
    return InvalidOperation(fmt::format(
        "node {} is at work, or just was: it can be removed {} seconds after its last answer", id,
        Contacts::kGoneMillis / 1000));
  }
  KDB_RETURN_IF_ERROR(ChangeMembers(members, Now()));
  gate_.WithContacts([id](Contacts& contacts) { contacts.Forget(id); });
  links_.Close(id);
  return AwaitMembers(&lock);
}

Status Node::AwaitMembers(std::unique_lock<std::mutex>* lock) {
  const uint64_t index = replica_->last(), term = replica_->term();
  changed_.wait_for(*lock, std::chrono::milliseconds(Contacts::kGoneMillis),
                    [&] { return committed_ >= index || duties_.duty() != Duty::kLead; });
  return IsCommitted(index, term)
             ? Status()
             : Status(ErrorCode::kOutcomeUnknown, "the other nodes have not agreed to it yet");
}

Status Node::Drain(uint64_t id) {
  std::unique_lock lock(mutex_);
  if (!Leads()) return NotLeader();
  if (id == options_.id) return InvalidOperation("that node leads: say CLUSTER STEPDOWN first");
  KDB_RETURN_IF_ERROR(membership_.Drain(id, Replicas(Now())));
  const auto votes = [&] {
    return std::ranges::any_of(replica_->members(),
                               [id](const Member& m) { return m.id == id && m.votes; });
  };
  changed_.wait_for(lock, std::chrono::milliseconds(Contacts::kGoneMillis),
                    [&] { return !votes() || duties_.duty() != Duty::kLead; });
  return votes() ? Status(ErrorCode::kOutcomeUnknown, "no standby has taken its place yet")
                 : AwaitMembers(&lock);
}

}  // namespace kalamdb::cluster
