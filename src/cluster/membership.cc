#include "cluster/membership.h"

#include <fmt/format.h>

#include <algorithm>

#include "cluster/catch_up.h"

namespace kalamdb::cluster {

Status NoMember(uint64_t id) {
  return NotFound(fmt::format("node {} does not belong to the cluster", id));
}

bool Membership::AsksToJoin(const Consensus& replica, int64_t now) {
  constexpr int64_t kAskMillis = 1'000;
  if (now < asks_again_) return false;
  asks_again_ = now + kAskMillis;
  // A node that was removed while it was away still finds itself in its log.
  if (replica.leader() == 0) return true;
  return std::ranges::none_of(replica.members(), [this](const Member& member) {
    return member.id == options_.id && member.address == options_.address;
  });
}

void Membership::OnLead(int64_t now) {
  leads_since_ = now;
  drained_.clear();
}

bool Membership::Enroll(const Contacts::Joining& joining, std::vector<Member>* members) const {
  bool changed = false;
  for (const auto& [id, address] : joining) {
    // Two nodes with one address may have asked since the last turn. The second is refused when it
    // asks again.
    if (std::ranges::find(*members, address, &Member::address) != members->end()) continue;
    const auto known = std::ranges::find(*members, id, &Member::id);
    if (known == members->end()) {
      members->push_back({id, address, false});
    } else {
      known->address = address;
    }
    changed = true;
  }
  for (Member& member : *members) {
    if (member.id == options_.id && member.address != options_.address) {
      member.address = options_.address;
      changed = true;
    }
  }
  return changed;
}

std::vector<Replica> Membership::Judge(const Consensus& replica, uint64_t committed,
                                       Contacts* contacts, int64_t now) {
  std::vector<Replica> replicas;
  for (const Member& member : replica.members()) {
    if (member.id == options_.id) {
      replicas.push_back({member.id, options_.zone, member.votes, Replica::State::kReady});
      continue;
    }
    const Contacts::Contact& contact = (*contacts)[member.id];
    const bool gone = IsGone(contact, now);
    // Replacing a lost voter takes priority over a request to drain a node.
    if (gone && member.votes) drained_.clear();
    if (gone) drained_.erase(member.id);
    const bool ready = contact.traits.log_version != 0 && Follows(contact, now) &&
                       HasLog(replica.match(member.id), committed) &&
                       replica.KnowsMembers(member.id) && !contact.progress.stalled();
    replicas.push_back({member.id, contact.traits.zone, member.votes,
                        gone || drained_.contains(member.id) ? Replica::State::kLeaving
                        : ready                              ? Replica::State::kReady
                                                             : Replica::State::kLate});
  }
  return replicas;
}

Status Membership::Drain(uint64_t id, std::span<const Replica> replicas) {
  const auto drained = std::ranges::find(replicas, id, &Replica::id);
  if (drained == replicas.end()) return NoMember(id);
  const auto others = std::ranges::count_if(replicas, [id](const Replica& r) {
    return r.id != id && r.state != Replica::State::kLeaving;
  });
  if (drained->votes && others < options_.voters) {
    const auto idle = std::ranges::find_if(
        replicas, [this](const Replica& r) { return !r.votes && drained_.contains(r.id); });
    if (idle != replicas.end()) {
      return InvalidOperation(fmt::format(
          "the standby {} is drained itself: CLUSTER STEPDOWN ends all drains", idle->id));
    }
    return InvalidOperation("no standby can take the place of that node: start another node first");
  }
  drained_.insert(id);
  return {};
}

uint64_t Membership::Successor(const Consensus& replica, const Contacts& contacts, uint64_t least,
                               int64_t now) const {
  uint64_t best = 0;
  std::pair<uint64_t, uint64_t> most(least, 0);
  for (const Member& member : contacts.members()) {
    const Contacts::Contact* const contact = contacts.Find(member.id);
    if (!member.votes || member.id == options_.id || contact == nullptr) continue;
    if (!Follows(*contact, now) || contact->progress.stalled()) continue;
    // A new leader applies all entries before it answers.
    const std::pair reached(contact->progress.applied(), replica.match(member.id));
    if (reached < most) continue;
    best = member.id;
    most = reached;
  }
  return best;
}

}  // namespace kalamdb::cluster
