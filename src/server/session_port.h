// What the server knows of the protocol on its second port, which is PostgreSQL's. Its connections
// run on the same I/O threads as those of HTTP. Each is a session of one account.
#pragma once

#include <cstddef>
#include <string_view>

#include "net/client_address.h"
#include "net/transport.h"

namespace kalamdb::server {

class IoLoop;

// Thread-safe. It serves one HttpServer.
class SessionPort {
 public:
  virtual ~SessionPort() = default;
  // Begins a connection, on the thread of `loop`. `crowded`: the server has as many connections as
  // it may have, and this one is told so.
  virtual void Begin(IoLoop* loop, net::Transport transport, const IpAddress& peer,
                     bool crowded) = 0;
  // The sessions that have logged in. They share one limit with WebSockets.
  [[nodiscard]] virtual size_t size() const = 0;
  // Of what the sessions keep: prepared statements, portals and their rows.
  [[nodiscard]] virtual uint64_t memory_bytes() const = 0;
  // Ends the sessions that the account no longer admits. Does not wait.
  virtual void OnRightsChanged(std::string_view user) = 0;
};

}  // namespace kalamdb::server
