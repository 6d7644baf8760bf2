// Who gets a live connection, and the handshake of a WebSocket.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "net/transport.h"
#include "server/io_loop.h"
#include "server/response.h"
#include "server/route.h"

namespace kalamdb::server {

// The admission checks for every live connection, whatever its protocol. Returns the refusal, or
// nothing if it is granted. It then counts for the address and the server until ReleaseLiveSlot.
std::optional<Response> RefuseLive(const Exchange& exchange);
// Releases what a granted upgrade holds.
void ReleaseLiveSlot(ServerContext* context, const IpAddress& client);
[[nodiscard]] bool IsWebSocketHead(const net::RequestHead& head);
// Answers 101 and makes the connection that goes on with the socket.
void BeginWebSocket(IoLoop* loop, net::Transport transport, const IpAddress& peer,
                    const Exchange& exchange);

}  // namespace kalamdb::server
