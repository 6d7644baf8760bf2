// Bodies and headers of the protection layer (they are not the SQL envelope).
#include "server/protection.h"

#include "base/error_words.h"
#include "base/sha256.h"
#include "server/bearer.h"
#include "server/route.h"
#include "server/server_context.h"

namespace kalamdb::server {

Response TooManyRequests() {
  Response r =
      Response::Json(429, R"({"error":"RATE_LIMIT_EXCEEDED","message":"Too many requests from )"
                          R"(your IP address: rate_limit.max_requests_per_ip_per_sec",)"
                          R"("retry_after_seconds":1})");
  r.headers = "retry-after: 1\r\nx-ratelimit-reset: 1\r\n";
  return r;
}

Response AddressBanned(int64_t seconds) {
  Response r = Response::Json(
      429, fmt::format(R"({{"error":"IP_BANNED","message":"Your IP has been temporarily banned )"
                       R"(due to excessive requests","retry_after_seconds":{}}})",
                       seconds));
  r.headers = fmt::format("retry-after: {0}\r\nx-ratelimit-reset: {0}\r\n", seconds);
  return r;
}

Response NoFreeConnection() {
  Response r = Response::Json(503, R"({"error":"TOO_MANY_CONNECTIONS","message":"The server has )"
                                   R"(no free connection"})");
  r.headers = "retry-after: 5\r\n";
  return r;
}

Response TooManyConnections(uint32_t current, uint32_t max) {
  Response r = Response::Json(
      503, fmt::format(R"({{"error":"TOO_MANY_CONNECTIONS","message":"Too many connections from )"
                       R"(your IP address","current":{},"max":{}}})",
                       current, max));
  r.headers = "retry-after: 5\r\n";
  return r;
}

bool IsFromNode(const Exchange& x) {
  const cluster::Gate* const gate = x.context->deps.cluster;
  if (gate == nullptr || x.route == nullptr || !x.route->traits.for_nodes) return false;
  const auto key = BearerToken(x.head.value(net::Header::kAuthorization));
  return key && SameBytes(*key, gate->options().key);
}

std::optional<cluster::Ticket> TicketOf(const ServerContext& context,
                                        const net::RequestHead& head) {
  if (context.deps.cluster == nullptr) return std::nullopt;
  return cluster::ParseTicket(head.value(net::Header::kTicket),
                              context.deps.cluster->options().key);
}

MemoryShare MemoryFor(const Exchange& x) {
  if (x.from_node) return MemoryShare(x.context->node_memory);
  return x.context->request_memory.ShareFor(x.identity.user, x.identity.role, x.client);
}

size_t LimitBody(const Exchange& x, size_t limit) {
  const RateLimitSection& limits = x.context->config.rate_limit;
  return limits.enable_connection_protection && !x.from_node
             ? std::min<size_t>(limit, limits.request_body_limit_bytes)
             : limit;
}

size_t BodyLimit(const Exchange& x) { return LimitBody(x, x.route->body_limit(x.head)); }

bool FitsInMemory(const Exchange& x) {
  return !x.head.chunked && x.head.content_length <= LimitBody(x, kMaxFormBytes);
}

bool MayUpload(const Exchange& x) {
  if (x.route == nullptr || !x.route->traits.takes_files || !net::HasFormBody(x.head)) return false;
  // The leader collects a short form of another node, so that it outlives a change of its role.
  return !x.head.has(net::Header::kContentEncoding) && !(x.forwarded && FitsInMemory(x));
}

std::string NotLeaderMessage(const cluster::Gate& gate) {
  // It names a leader that is not ready yet too. That may be this node, whose next server takes the upload.
  const cluster::NodeStatus status = gate.status();
  for (const cluster::NodeStatus::Other& other : status.members) {
    if (other.member.id == status.leader)
      return "Not leader for shard. Leader: " + other.member.address;
  }
  return "Not leader for shard. Leader unknown";
}

Response NotLeader(const Exchange& x) {
  if (x.forwarded) return Response::Empty(cluster::kDeclined);
  return EnvelopeError(x, 503, "NOT_LEADER", NotLeaderMessage(*x.context->deps.cluster));
}

std::optional<Response> Protect(const Exchange& x) {
  ServerContext* const context = x.context;
  const net::RequestHead& head = x.head;
  const IpAddress& client = x.client;
  const RateLimitSection& limits = context->config.rate_limit;
  if (!limits.enable_connection_protection || x.from_node) return std::nullopt;
  if (head.content_length > limits.request_body_limit_bytes && !MayUpload(x)) {
    return Response::Json(
        413,
        fmt::format(
            R"({{"error":"BODY_TOO_LARGE","message":"{} maximum allowed size","size_bytes":{},"max_bytes":{}}})",
            error_words::kBodyTooLarge, head.content_length, limits.request_body_limit_bytes));
  }
  // A node has counted the requests that it forwards.
  if (client.loopback() || x.forwarded) return std::nullopt;
  switch (context->clients->addresses.OnRequest(client, IoLoop::NowMillis())) {
    case AddressGuard::Verdict::kAllowed:
      return std::nullopt;
    case AddressGuard::Verdict::kBanned:
      return AddressBanned(context->clients->addresses.BanSeconds(client, IoLoop::NowMillis()));
    case AddressGuard::Verdict::kTooManyRequests:
      return TooManyRequests();
  }
  return std::nullopt;
}

}  // namespace kalamdb::server
