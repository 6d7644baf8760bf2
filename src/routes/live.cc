// The ways into live queries: the WebSocket, server-sent events, and tickets for those.

#include "base/json_text.h"
#include "base/whole_number.h"
#include "cluster/question.h"
#include "http/percent.h"
#include "routes/auth_answers.h"
#include "routes/routers.h"
#include "server/bearer.h"
#include "server/event_stream.h"
#include "server/http_connection.h"
#include "server/server_context.h"
#include "server/websocket_upgrade.h"

namespace kalamdb::server {

namespace {

// Only its issuer redeems a ticket, so that it works once in the whole cluster. If that node does not
// answer, the ticket is refused, and the client gets a new one.
IssuerAnswer RedeemAt(const ServerDeps& deps, uint64_t node, const std::string& ticket) {
  if (deps.stopping != nullptr && *deps.stopping) return {};
  const auto token = cluster::AskMember(deps.cluster, node, cluster::kRedeemLiveTicketPath, ticket);
  if (!token.ok() || token->empty()) return {"", auth::AuthFailure::kMissing};
  // A request is restarted once, so the issuer of the token is asked now too.
  const auth::AuthFailure failure = deps.authenticator->CheckAccessToken(*token).failure;
  if (failure != auth::AuthFailure::kForeign) return {*token, failure};
  return {*token, deps.authenticator->CheckForeignToken(*token).failure};
}

// Empty: it stands for no token, or another node has to be asked first.
std::string TokenOfTicket(Exchange* x, std::string ticket) {
  const ServerDeps& deps = x->context->deps;
  if (deps.cluster != nullptr) {
    const cluster::NodeOptions& self = deps.cluster->options();
    const auto opened = ClusterLiveTicket::Open(ticket, self.key, deps.clock->WallMillis() / 1000);
    if (!opened) return {};
    if (opened->node != self.id) {
      x->ask_issuer = [&deps, t = *opened] { return RedeemAt(deps, t.node, t.ticket); };
      return {};
    }
    ticket = opened->ticket;
  }
  return x->context->clients->live_tickets.Redeem(ticket, IoLoop::NowMillis());
}

std::string TokenOfEvents(Exchange* x) {
  if (x->issuer_answer) return x->issuer_answer->token;  // a ticket is spent by now
  if (x->head.has(net::Header::kAuthorization)) {
    return std::string(BearerToken(x->head.value(net::Header::kAuthorization)).value_or(""));
  }
  if (auto ticket = QueryParameter(x->head.query(), "ticket"))
    return TokenOfTicket(x, std::move(*ticket));
  // SameSite keeps pages of other sites out.
  return std::string(FindCookie(x->head.value(net::Header::kCookie), kAccessCookie).value_or(""));
}

// Leaves `out` unset for an empty text. False: the text is no number that `out` can hold.
template <class Number>
bool ReadOption(std::string_view text, std::optional<Number>* out) {
  if (text.empty()) return true;
  *out = ParseWhole<Number>(text);
  return text.front() != '-' && out->has_value();
}

// A client that reconnects automatically sends its last position in a header.
std::string PositionOf(const net::RequestHead& head) {
  const std::string from(head.value(net::Header::kLastEventId));
  return from.empty() ? QueryParameter(head.query(), "from").value_or("") : from;
}

// False: a parameter is wrong.
bool ReadSubscription(const net::RequestHead& head, live::SubscribeRequest* out) {
  const auto parameter = [&](std::string_view name) { return QueryParameter(head.query(), name); };
  std::optional<std::string> sql = parameter("sql");
  if (!sql) return false;
  out->sql = std::move(*sql);
  out->id = parameter("id").value_or("live");
  out->replaces = parameter("replaces") == "true";
  const std::string ns = parameter("namespace").value_or("");
  if (!IsValidUtf8(out->sql) || !IsValidUtf8(out->id) || !IsValidUtf8(ns) ||
      !out->SetNamespace(ns)) {
    return false;
  }
  const std::string from = PositionOf(head);
  if (parameter("snapshot") == "false" && from.empty()) return true;
  live::SnapshotOptions& options = out->options.emplace();
  std::optional<uint64_t> batch_size;
  if (!ReadOption(parameter("batch_size").value_or(""), &batch_size)) return false;
  if (batch_size) options.SetBatchSize(*batch_size);
  return ReadOption(from, &options.from) &&
         ReadOption(parameter("last_rows").value_or(""), &options.last_rows);
}

class SocketRoute : public Route {
 public:
  SocketRoute() : Route({.takes_socket = true}) {}
  [[nodiscard]] size_t body_limit(const net::RequestHead&) const override { return 0; }
};

// The session checks the token, which may also come in the first message.
class WebSocketRoute final : public SocketRoute {
 public:
  std::optional<Response> Admit(Exchange* x) const override {
    if (IsWebSocketHead(x->head)) return std::nullopt;
    return Response::Empty(400);
  }
  void Handle(Exchange* x) const override { x->connection->BecomeWebSocket(*x); }
};

class EventsRoute final : public SocketRoute {
 public:
  std::optional<Response> Admit(Exchange* x) const override {
    if (live::SubscribeRequest subscription; !ReadSubscription(x->head, &subscription)) {
      return EnvelopeError(
          *x, 400, "INVALID_INPUT",
          "Expected: ?sql=SELECT..., and perhaps id, namespace, batch_size, last_rows, from, "
          "snapshot=false, replaces=true");
    }
    const std::string token = TokenOfEvents(x);
    if (token.empty() && x->issuer_answer &&
        x->issuer_answer->failure == auth::AuthFailure::kIssuerGone)
      return EventStream::TryAgain("The token cannot be checked now");
    if (auto refusal = RequireToken(x, token)) return refusal;
    if (x->context->AllowStatement(x->identity.user)) return std::nullopt;
    return EventStream::TryAgain(x->context->TooManyStatements().message());
  }
  void Handle(Exchange* x) const override {
    live::SubscribeRequest subscription;
    ReadSubscription(x->head, &subscription);  // Admit has found it good
    x->connection->BecomeEventStream(*x, subscription);
  }
  [[nodiscard]] Response RefuseSocket(Response refusal) const override {
    if (refusal.status != 503) return refusal;
    return EventStream::TryAgain(refusal.content_type == kTextType ? refusal.body : "Try again");
  }
};

// A page puts the ticket into the URL of an EventSource, which can send no header.
class LiveTicketRoute final : public Route {
 public:
  std::optional<Response> Admit(Exchange* x) const override { return RequireBearer(x); }
  void Handle(Exchange* x) const override {
    const auto token = BearerToken(x->head.value(net::Header::kAuthorization));
    std::string ticket = x->context->clients->live_tickets.Issue(
        x->identity.user, std::string(*token), IoLoop::NowMillis());
    if (ticket.empty()) {
      Response busy =
          EnvelopeError(*x, 503, "INTERNAL_ERROR", "Too many tickets wait for their use");
      return x->Answer(std::move(busy));
    }
    if (const ServerDeps& deps = x->context->deps; deps.cluster != nullptr) {
      const cluster::NodeOptions& self = deps.cluster->options();
      ticket = ClusterLiveTicket{ticket, self.id}.Seal(self.key, deps.clock->WallMillis() / 1000);
    }
    x->Answer(Response::Json(200, fmt::format(R"({{"ticket":"{}","expires_in":{}}})", ticket,
                                              LiveTickets::kLifeMillis / 1000)));
  }
};

}  // namespace

void AddLiveRoutes(Router* router) {
  router->Add(net::Method::kGet, "/v1/ws", std::make_unique<WebSocketRoute>());
  router->Add(net::Method::kGet, "/v1/api/live", std::make_unique<EventsRoute>());
  router->Add(net::Method::kPost, "/v1/api/live/ticket", std::make_unique<LiveTicketRoute>());
}

}  // namespace kalamdb::server
