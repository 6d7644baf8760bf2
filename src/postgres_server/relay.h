// A client of PostgreSQL's wire at a follower of a cluster. The follower passes its bytes to the
// leader and back, and the leader runs the login and the session (docs/decisions/090).
#pragma once

#include <string_view>

#include "net/transport.h"
#include "postgres_server/leader_link.h"
#include "postgres_server/sessions.h"

namespace kalamdb::server {

// A connection that its stream has released.
struct ClientSocket {
  net::Transport transport;
  IpAddress peer;
  bool counted = false;  // against the limit of its address; the relay gives that place back
};

// On the thread of `loop`. The client has sent the start-up message `greeting`, and then `rest`.
void BeginRelay(PostgresSessions* sessions, IoLoop* loop, ClientSocket client, LeaderLink link,
                std::string_view greeting, std::string_view rest);

}  // namespace kalamdb::server
