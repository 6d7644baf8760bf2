// Whether a server still serves, and what comes after it.
#pragma once

#include <cstdint>

namespace kalamdb::server {

enum class ServerPhase : uint8_t {
  kServing,
  // The next server of this node takes over the HTTP connections, and all requests wait for that
  // server. So this one does not wait for clients to close their connections.
  kChangingRole,
  kEnding,  // with its process
};

// How long running requests may go on in the last phase.
inline constexpr int64_t kEndingGraceMillis = 2500;

}  // namespace kalamdb::server
