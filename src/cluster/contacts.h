// What a node knows of the others: where they are, when they were heard of, and what they said.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/status.h"
#include "cluster/consensus.h"
#include "cluster/node_traits.h"
#include "cluster/progress.h"

namespace kalamdb::cluster {

struct Peer {
  uint64_t id = 0;
  std::string address;  // URL of its API
};

// Not thread-safe. Times are milliseconds.
class Contacts {
 public:
  // A node that has not answered for this long counts as gone. If it was not heard either, another
  // node may take its id.
  static constexpr int64_t kGoneMillis = 10'000;

  struct Contact {
    std::string address;
    int64_t heard = -1;  // when, by this node's clock; -1: never
    // Likewise, when it last answered a request. A node that cannot be reached is still heard, but
    // gets no entries. So a leader goes by this time.
    int64_t answered = -1;
    // How often in a row it has answered as the leader, although none of its requests has arrived
    // and so this node follows nobody.
    uint32_t one_way_answers = 0;
    uint64_t committed = 0;  // entries, as far as it said
    int64_t stamp = 0;       // of the newest request that was worked on, by its clock
    int64_t confirms = 0;    // when this leader sent the newest request that it answered
    NodeTraits traits;
    Progress progress;  // as it has told this node as its leader
  };

  using Joining = std::map<uint64_t, std::string>;  // addresses, by id

  explicit Contacts(Peer self) : self_(std::move(self)) {}

  void SetMembers(std::vector<Member> members) { members_ = std::move(members); }
  [[nodiscard]] const std::vector<Member>& members() const { return members_; }
  [[nodiscard]] bool IsMember(const Peer& peer) const;
  // URL of a member's API; empty: it is none.
  [[nodiscard]] std::string AddressOf(uint64_t id) const;

  Contact& operator[](uint64_t id) { return contacts_[id]; }
  // Null: there was no contact yet.
  [[nodiscard]] const Contact* Find(uint64_t id) const;
  void Forget(uint64_t id) {
    contacts_.erase(id);
    joining_.erase(id);
  }
  // The node wants to be a member at this address.
  void AddJoining(const Peer& peer) { joining_[peer.id] = peer.address; }
  [[nodiscard]] Joining TakeJoining() { return std::exchange(joining_, {}); }
  // Whether it has answered within kGoneMillis.
  [[nodiscard]] bool IsReached(uint64_t id, int64_t now) const;
  // Fails if another node of the cluster has this id.
  [[nodiscard]] Status CheckId(const Peer& peer, int64_t now) const;
  // Fails if another node of the cluster has this id or this address.
  [[nodiscard]] Status CheckIdentity(const Peer& peer, int64_t now) const;
  // The latest time at which a majority is known to have taken this node for the leader.
  [[nodiscard]] int64_t QuorumContact(int64_t now) const;

 private:
  const Peer self_;
  std::vector<Member> members_;
  std::map<uint64_t, Contact> contacts_;
  Joining joining_;
};

}  // namespace kalamdb::cluster
