#include "cluster/contacts.h"

#include <fmt/format.h>

#include <algorithm>

namespace kalamdb::cluster {
namespace {

Status Clash(const Peer& peer, const Peer& known) {
  return {ErrorCode::kInvalidInput,
          fmt::format("node {} at {} cannot be of the cluster: node {} is at {}", peer.id,
                      peer.address, known.id, known.address)};
}

bool IsRecent(int64_t time, int64_t now) { return time >= 0 && now < time + Contacts::kGoneMillis; }

}  // namespace

bool Contacts::IsMember(const Peer& peer) const {
  return std::ranges::any_of(members_, [&peer](const Member& member) {
    return member.id == peer.id && member.address == peer.address;
  });
}

std::string Contacts::AddressOf(uint64_t id) const {
  const auto member = std::ranges::find(members_, id, &Member::id);
  return member == members_.end() ? std::string() : member->address;
}

const Contacts::Contact* Contacts::Find(uint64_t id) const {
  const auto contact = contacts_.find(id);
  return contact == contacts_.end() ? nullptr : &contact->second;
}

bool Contacts::IsReached(uint64_t id, int64_t now) const {
  const Contact* const contact = Find(id);
  return contact != nullptr && IsRecent(contact->answered, now);
}

Status Contacts::CheckId(const Peer& peer, int64_t now) const {
  if (peer.id == self_.id) return Clash(peer, self_);
  const Contact* const known = Find(peer.id);
  if (known != nullptr && IsRecent(known->heard, now) && known->address != peer.address) {
    return Clash(peer, {peer.id, known->address});
  }
  return {};
}

Status Contacts::CheckIdentity(const Peer& peer, int64_t now) const {
  KDB_RETURN_IF_ERROR(CheckId(peer, now));
  for (const Member& member : members_) {
    if (member.id != peer.id && member.address == peer.address) {
      return Clash(peer, {member.id, member.address});
    }
  }
  return {};
}

int64_t Contacts::QuorumContact(int64_t now) const {
  std::vector<int64_t> times;
  for (const Member& member : members_) {
    if (!member.votes) continue;
    const Contact* const contact = Find(member.id);
    times.push_back(member.id == self_.id ? now : contact == nullptr ? 0 : contact->confirms);
  }
  if (times.empty()) return 0;
  std::ranges::sort(times, std::greater<>());
  return times[times.size() / 2];
}

}  // namespace kalamdb::cluster
