// What the server knows of the protocol on its second port, which is PostgreSQL's. Its connections
// run on the same I/O threads as those of HTTP. Each is a session of one account.
#pragma once

#include <cstddef>
#include <string_view>

#include "net/client_address.h"
#include "net/transport.h"

namespace kalamdb::server {

class IoLoop;

// A follower of a cluster asks the leader here to take the connection of a client that it relays:
// GET ?term=<the leader's>&client=<address>&private=<0 or 1>&full=<0 or 1>.
// After the answer 101, the connection carries the client's start-up message and all that follows it (docs/decisions/090).
inline constexpr char kRelayPath[] = "/v1/api/cluster/postgres";

struct RelayedClient {
  IpAddress address;
  bool has_private_line = false;  // to the follower; a password may then travel in plain text
  bool follower_is_full = false;  // it has room only for an administrator
};

// Thread-safe. It serves one HttpServer.
class SessionPort {
 public:
  virtual ~SessionPort() = default;
  // Begins a connection, on the thread of `loop`. `crowded`: the server has as many connections as
  // it may have, and this one is told so.
  virtual void Begin(IoLoop* loop, net::Transport transport, const IpAddress& peer,
                     bool crowded) = 0;
  // Likewise for a connection of HTTP that has asked kRelayPath. It is sent the answer 101.
  virtual void BeginRelayed(IoLoop* loop, net::Transport transport,
                            const RelayedClient& client) = 0;
  // The sessions that have logged in, and the sockets of those that this node relays. They share
  // one limit with WebSockets.
  [[nodiscard]] virtual size_t size() const = 0;
  // Of what the sessions keep: prepared statements, portals and their rows.
  [[nodiscard]] virtual uint64_t memory_bytes() const = 0;
  // Ends the sessions that the account no longer admits. Does not wait.
  virtual void OnRightsChanged(std::string_view user) = 0;
};

}  // namespace kalamdb::server
