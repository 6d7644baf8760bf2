#include "cluster/placement.h"

#include <map>
#include <string_view>

namespace kalamdb::cluster {

uint64_t NextVoteChange(std::span<const Replica> replicas, uint64_t leader, size_t wanted) {
  using State = Replica::State;
  std::map<std::string_view, size_t> in_zone;  // voters that stay
  size_t voters = 0, staying = 0, ready = 0;
  const Replica* leaving = nullptr;
  for (const Replica& r : replicas) {
    if (!r.votes) continue;
    ++voters;
    if (r.state == State::kLeaving && r.id != leader) {
      leaving = &r;
      continue;
    }
    ++staying;
    ++in_zone[r.zone];
    if (r.state == State::kReady) ++ready;
  }
  const Replica* standby = nullptr;  // of the zone with the fewest voters
  const Replica* crowded = nullptr;  // a voter of the zone with the most
  for (const Replica& r : replicas) {
    if (r.state != State::kReady || r.id == leader) continue;
    if (r.votes) {
      if (crowded == nullptr || in_zone[r.zone] > in_zone[crowded->zone]) crowded = &r;
    } else if (standby == nullptr || in_zone[r.zone] < in_zone[standby->zone]) {
      standby = &r;
    }
  }
  if (leaving != nullptr && voters > wanted && ready > (voters - 1) / 2) return leaving->id;
  if (staying < wanted) return standby == nullptr ? 0 : standby->id;
  // Mere improvements wait until every voter answers.
  if (ready < voters || crowded == nullptr) return 0;
  if (voters > wanted) return crowded->id;
  const bool spreads = standby != nullptr && in_zone[standby->zone] + 1 < in_zone[crowded->zone];
  return spreads ? standby->id : 0;
}

bool HasReadyMajority(std::span<const Replica> replicas) {
  const auto ready = std::ranges::count_if(
      replicas, [](const Replica& r) { return r.votes && r.state == Replica::State::kReady; });
  return 2 * ready > std::ranges::count(replicas, true, &Replica::votes);
}

}  // namespace kalamdb::cluster
