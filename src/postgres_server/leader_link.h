// The connection over which a follower of a cluster relays one client to the leader.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>

#include "base/status.h"
#include "cluster/gate.h"
#include "net/transport.h"
#include "server/session_port.h"

namespace kalamdb::server {

struct LeaderLink {
  net::Transport transport;  // the leader expects the client's start-up message
  uint64_t term = 0;         // in which it leads
};

// Blocks, also for an election. `since`: when the client arrived. `stopping` may be null.
Result<LeaderLink> ConnectToLeader(cluster::Gate* gate, const RelayedClient& client,
                                   std::chrono::steady_clock::time_point since,
                                   const std::atomic<bool>* stopping);

}  // namespace kalamdb::server
