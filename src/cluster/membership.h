// Decides who belongs to the cluster, who is fit to vote, and who should lead next.
#pragma once

#include <algorithm>
#include <cstdint>
#include <set>
#include <span>
#include <vector>

#include "cluster/consensus.h"
#include "cluster/contacts.h"
#include "cluster/node_options.h"
#include "cluster/placement.h"

namespace kalamdb::cluster {

Status NoMember(uint64_t id);

// It proposes and sends nothing itself. Not thread-safe. Times are milliseconds.
class Membership {
 public:
  // `options` outlives it.
  explicit Membership(const NodeOptions* options) : options_(*options) {}

  // On a follower: whether it is time to tell the others where this node is, because the cluster
  // may not know it at its address.
  [[nodiscard]] bool AsksToJoin(const Consensus& replica, int64_t now);

  // --- on the leader
  // This node begins to lead. It has not heard of the other followers, so their silence counts from
  // now.
  void OnLead(int64_t now);
  [[nodiscard]] int64_t leads_since() const { return leads_since_; }
  // Whether the node has not answered for so long that it may be replaced or removed.
  [[nodiscard]] bool IsGone(const Contacts::Contact& contact, int64_t now) const {
    return now >= std::max(contact.answered, leads_since_) + Contacts::kGoneMillis;
  }
  // Whether it does not follow, although this node has led for the time of an election.
  [[nodiscard]] bool IsSilent(const Contacts::Contact& contact, int64_t now) const {
    return !Follows(contact, now) && now > leads_since_ + options_.election_millis;
  }
  // Adds the nodes that asked to join, as standbys, and corrects addresses. False: nothing changed.
  bool Enroll(const Contacts::Joining& joining, std::vector<Member>* members) const;
  // The state of each member, for NextVoteChange. Forgets the drains that are over.
  std::vector<Replica> Judge(const Consensus& replica, uint64_t committed, Contacts* contacts,
                             int64_t now);
  // From now on node `id` counts as leaving, if the others can do without its vote. `replicas`: the
  // result of Judge.
  Status Drain(uint64_t id, std::span<const Replica> replicas);
  // The node that should lead after this one, of those that have applied entry `least`; 0: none.
  [[nodiscard]] uint64_t Successor(const Consensus& replica, const Contacts& contacts,
                                   uint64_t least, int64_t now) const;

 private:
  // Whether it has confirmed this leader within the time of an election.
  [[nodiscard]] bool Follows(const Contacts::Contact& contact, int64_t now) const {
    return now <= contact.confirms + options_.election_millis;
  }

  const NodeOptions& options_;
  int64_t asks_again_ = 0;
  int64_t leads_since_ = 0;
  std::set<uint64_t> drained_;  // since OnLead
};

}  // namespace kalamdb::cluster
