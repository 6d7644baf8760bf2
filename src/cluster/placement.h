// Which nodes vote. The others are standbys: they get the log, and take the place of a lost voter.
#pragma once

#include <cstdint>
#include <span>
#include <string>

namespace kalamdb::cluster {

struct Replica {
  enum class State : uint8_t {
    kReady,    // answers, and has the log
    kLate,     // behind, or silent for a moment
    kLeaving,  // silent for long, or drained
  };
  uint64_t id = 0;
  std::string zone;
  bool votes = false;
  State state = State::kReady;
};

// The node that gets or loses its vote next; 0: none. The steps lead to `wanted` voters in as many
// zones as possible. A successor votes before its predecessor stops voting, and the leader keeps
// its vote.
uint64_t NextVoteChange(std::span<const Replica> replicas, uint64_t leader, size_t wanted);

// Whether a majority of the voters is ready, so that no write waits for one that is not.
bool HasReadyMajority(std::span<const Replica> replicas);

}  // namespace kalamdb::cluster
