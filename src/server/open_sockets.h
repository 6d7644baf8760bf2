// The sockets that one server of a cluster's node leaves to the next (docs/decisions/031).
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "http/chunked_body.h"
#include "net/client_address.h"
#include "net/output_queue.h"
#include "net/transport.h"

namespace kalamdb::server {

// An HTTP connection for which nothing is being computed.
struct ParkedConnection {
  net::Transport transport;
  IpAddress peer;
  std::string input = {};  // received, and not worked on
  // `input` begins with a head, and its body in chunks is decoded so far.
  std::optional<ChunkedBody> chunked = {};
  std::string body = {};
  net::OutputQueue output = {};
  bool ending = false;  // behind the output
  // Who has used it last; see Stream::IsStranger.
  std::string account = {};
  bool from_node = false;
  // A route gave the first request of `input` back, so its nonce is known.
  bool handled_before = false;
};

struct OpenSockets {
  net::Socket http, postgres;  // listening; closed: there is none yet
  std::vector<ParkedConnection> connections;
};

}  // namespace kalamdb::server
