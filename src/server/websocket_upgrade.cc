// Admission and handshake of WebSocket upgrades, in the order that the protocol prescribes.
#include "server/websocket_upgrade.h"

#include "base/ascii.h"
#include "http/percent.h"
#include "server/bearer.h"
#include "server/foreign_page.h"
#include "server/protection.h"
#include "server/server_context.h"
#include "server/ws_connection.h"

namespace kalamdb::server {

bool IsWebSocketHead(const net::RequestHead& head) {
  // The key is 16 bytes in base64.
  const std::string_view key = head.value(net::Header::kWebSocketKey);
  return !head.http10 && net::ListHasToken(head.value(net::Header::kConnection), "upgrade") &&
         net::ListHasToken(head.value(net::Header::kUpgrade), "websocket") &&
         head.value(net::Header::kWebSocketVersion) == "13" && key.size() == 24 &&
         key.ends_with("==");
}

std::optional<Response> RefuseLive(const Exchange& exchange) {
  ServerContext* const context = exchange.context;
  const net::RequestHead& head = exchange.head;
  const IpAddress& client = exchange.client;
  const ServerConfig& config = context->config;
  const int64_t now = IoLoop::NowMillis();
  const bool guarded = config.rate_limit.enable_connection_protection && !client.loopback();
  bool counted = false;
  auto refuse = [&](Response response) {
    if (counted) context->clients->addresses.CloseSocket(client);
    return std::optional<Response>(std::move(response));
  };
  if (guarded) {
    if (const int64_t ban = context->clients->addresses.BanSeconds(client, now); ban != 0) {
      return refuse(AddressBanned(ban));
    }
    uint32_t current = 0;
    if (!context->clients->addresses.OpenSocket(client, &current)) {
      return refuse(TooManyConnections(current, config.rate_limit.max_connections_per_ip));
    }
    counted = true;
    // A request that is restarted with the answer of an issuer was counted the first time.
    if (exchange.issuer_answer == nullptr &&
        context->clients->addresses.OnRequest(client, now) != AddressGuard::Verdict::kAllowed) {
      return refuse(TooManyRequests());
    }
  }
  if (!context->serves()) return refuse(Response::Text(503, "Server is shutting down"));
  const cluster::Gate* const gate = context->deps.cluster;
  if (gate != nullptr && !gate->IsCurrent()) {
    return refuse(Response::Text(503, "This node does not know the newest data; ask another one"));
  }
  if (context->MemoryIsShort()) {
    return refuse(Response::Text(503, std::string(MemoryGuard::Refusal().message())));
  }
  if (!context->cors.any_origin()) {
    if (!head.has(net::Header::kOrigin)) {
      if (config.security.strict_ws_origin_check) {
        return refuse(Response::Text(403, "Origin header required"));
      }
    } else if (!IsOwnOrListedOrigin(*context, head)) {
      return refuse(Response::Text(403, "Origin not allowed"));
    }
  }
  const size_t open = context->websockets.fetch_add(1) + 1;
  const size_t sessions = context->deps.postgres ? context->deps.postgres->size() : 0;
  if (open + sessions > context->max_websockets) {
    context->websockets.fetch_sub(1);
    return refuse(Response::Text(503, "Too many live connections"));
  }
  size_t peak = context->websockets_peak.load();
  while (open > peak && !context->websockets_peak.compare_exchange_weak(peak, open)) {
  }
  return std::nullopt;
}

void ReleaseLiveSlot(ServerContext* context, const IpAddress& client) {
  context->websockets.fetch_sub(1);
  if (context->config.rate_limit.enable_connection_protection && !client.loopback()) {
    context->clients->addresses.CloseSocket(client);
  }
}

void BeginWebSocket(IoLoop* loop, net::Transport transport, const IpAddress& peer,
                    const Exchange& exchange) {
  const net::RequestHead& head = exchange.head;
  std::string handshake =
      "HTTP/1.1 101 Switching Protocols\r\nupgrade: websocket\r\n"
      "connection: Upgrade\r\nsec-websocket-accept: ";
  handshake += ws::AcceptOf(head.value(net::Header::kWebSocketKey));
  handshake += "\r\n\r\n";
  live::SessionRequest request;
  request.client_ip = exchange.client.ToString();
  const auto says = [&](std::string_view name, std::string_view value) {
    return AsciiLower(QueryParameter(head.query(), name).value_or("")) == value;
  };
  if (says("serialization", "msgpack"))
    request.encoding.serialization = live::Serialization::kMsgpack;
  request.encoding.gzip = !says("compression", "none");
  request.may_compress = !says("compress", "false");
  if (const auto token = BearerToken(head.value(net::Header::kAuthorization))) {
    request.bearer_token = *token;
  }
  WsConnection::Begin(loop, std::move(transport), peer, exchange.client, std::move(request),
                      handshake, std::string(exchange.body));
}

}  // namespace kalamdb::server
