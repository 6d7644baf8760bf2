// The sockets that one server of a cluster's node leaves to the next (docs/decisions/031).
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "server/chunked_body.h"
#include "server/client_address.h"
#include "server/output_queue.h"
#include "server/transport.h"

namespace kalamdb::server {

// An HTTP connection for which nothing is being computed.
struct ParkedConnection {
  Transport transport;
  IpAddress peer;
  std::string input = {};  // received, and not worked on
  // `input` begins with a head, and its body in chunks is decoded so far.
  std::optional<ChunkedBody> chunked = {};
  std::string body = {};
  OutputQueue output = {};
  bool ending = false;  // behind the output
};

struct OpenSockets {
  Socket http, postgres;  // listening; closed: there is none yet
  std::vector<ParkedConnection> connections;
};

}  // namespace kalamdb::server
