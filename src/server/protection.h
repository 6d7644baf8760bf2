// The outermost layer: what one address may ask of the server, before anything else is looked at.
#pragma once

#include <optional>

#include "base/memory_share.h"
#include "cluster/gate.h"
#include "net/client_address.h"
#include "net/request.h"
#include "server/response.h"

namespace kalamdb::server {

// The largest form that is held in memory. In a streamed form, the files do not count towards it.
inline constexpr size_t kMaxFormBytes = 10 << 20;

struct Exchange;
struct ServerContext;

// Whether another node of the cluster has sent it; for Exchange::from_node.
bool IsFromNode(const Exchange& exchange);
// An empty share for the body of a request.
MemoryShare MemoryFor(const Exchange& exchange);
// For Exchange::ticket.
std::optional<cluster::Ticket> TicketOf(const ServerContext& context, const net::RequestHead& head);
// The size limit of a body, also after unpacking, for a route whose own limit is `limit`.
size_t LimitBody(const Exchange& exchange, size_t limit);
// The same with the limit of the request's route.
size_t BodyLimit(const Exchange& exchange);
// Whether the body has a length that a follower of a cluster holds in memory to forward it.
bool FitsInMemory(const Exchange& exchange);
// Whether it is a form that may carry files: the limits of [files] bound it then, and not those of
// bodies.
bool MayUpload(const Exchange& exchange);
// Returns the refusal of the request, or nothing if it may go on.
std::optional<Response> Protect(const Exchange& exchange);
// The answer to an upload that this node of a cluster cannot pass on. It names the leader, unless
// another node has forwarded the upload: that node then looks for the leader itself.
Response NotLeader(const Exchange& exchange);
std::string NotLeaderMessage(const cluster::Gate& gate);
Response TooManyRequests();
Response AddressBanned(int64_t seconds);
Response NoFreeConnection();
Response TooManyConnections(uint32_t current, uint32_t max);

}  // namespace kalamdb::server
