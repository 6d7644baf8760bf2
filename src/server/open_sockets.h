// The sockets that one server of a cluster's node leaves to the next (docs/decisions/031).
#pragma once

#include <string>
#include <vector>

#include "server/client_address.h"
#include "server/transport.h"

namespace kalamdb::server {

// An HTTP connection between two requests.
struct ParkedConnection {
  Transport transport;
  IpAddress peer;
  std::string input;  // received, and not worked on
};

struct OpenSockets {
  Socket http, postgres;  // listening; closed: there is none yet
  std::vector<ParkedConnection> connections;
};

}  // namespace kalamdb::server
