#include "server/event_stream.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <charconv>

#include "base/json_text.h"
#include "base/percent.h"
#include "server/auth_answers.h"
#include "server/bearer.h"
#include "server/server_context.h"
#include "server/websocket_upgrade.h"

namespace kalamdb::server {

namespace {

// The kernel closes the connection when the client confirms nothing for so long.
constexpr unsigned kUnconfirmedMillis = 30'000;

std::string TokenOf(const Exchange& x) {
  if (x.head.has(net::Header::kAuthorization)) {
    return std::string(BearerToken(x.head.value(net::Header::kAuthorization)).value_or(""));
  }
  if (const auto ticket = QueryParameter(x.head.query(), "ticket")) {
    return x.context->live_tickets.Redeem(*ticket, IoLoop::NowMillis());
  }
  // SameSite keeps pages of other sites out.
  return std::string(FindCookie(x.head.value(net::Header::kCookie), kAccessCookie).value_or(""));
}

// Leaves `out` unset for an empty text. False: the text is no number that `out` can hold.
template <class Number>
bool ReadOption(std::string_view text, std::optional<Number>* out) {
  if (text.empty()) return true;
  const char* const last = text.data() + text.size();
  const auto [end, error] = std::from_chars(text.data(), last, out->emplace());
  return text.front() != '-' && error == std::errc() && end == last;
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

std::optional<Response> RefuseRequest(Exchange* exchange, EventRequest* request) {
  const Exchange& x = *exchange;
  if (!ReadSubscription(x.head, &request->subscription)) {
    return EnvelopeError(
        x, 400, "INVALID_INPUT",
        "Expected: ?sql=SELECT..., and perhaps id, namespace, batch_size, last_rows, from, "
        "snapshot=false, replaces=true");
  }
  // Tickets are good once.
  return RequireToken(exchange, x.issuer_answer != nullptr ? x.issuer_answer->token : TokenOf(x));
}

}  // namespace

std::optional<Response> RefuseEvents(Exchange* exchange, EventRequest* request) {
  const Exchange& x = *exchange;
  // An address that is banned is told nothing about its tokens.
  if (auto refusal = RefuseLive(x.context, x.head, x.client)) return refusal;
  auto refusal = RefuseRequest(exchange, request);
  if (refusal) ReleaseLiveSlot(x.context, x.client);
  return refusal;
}

void EventStream::Begin(IoLoop* loop, net::Transport transport, const IpAddress& peer,
                        const Exchange& exchange, const EventRequest& request, Heads heads) {
  live::SessionRequest session;
  session.client_ip = exchange.client.ToString();
  session.identity = exchange.identity;
  session.expires_seconds = exchange.token_expires_seconds;
  // The loop's reference.
  auto* c = new EventStream(loop, std::move(transport), peer, exchange.client, std::move(heads));
  c->Start(std::move(session), {}, [&] {
    if (request.subscription.resumes()) c->position_ = *request.subscription.options->from;
    if (c->session_) c->session_->Subscribe(request.subscription);
    if (c->phase_ == Phase::kOpen) c->ArmRead(DeadlineClass::kSocketIdle);
    c->WaitForInput();
  });
}

EventStream::EventStream(IoLoop* loop, net::Transport transport, const IpAddress& peer,
                         const IpAddress& client, Heads heads)
    : LiveConnection(loop, std::move(transport), peer, client),
      heads_(std::make_unique<Heads>(std::move(heads))) {
  ::setsockopt(fd(), IPPROTO_TCP, TCP_USER_TIMEOUT, &kUnconfirmedMillis, sizeof kUnconfirmedMillis);
}

void EventStream::Queue(live::ServerMessage&& message) {
  using Kind = live::ServerMessage::Kind;
  if (message.kind == Kind::kOther) return;  // for WebSockets
  if (message.kind == Kind::kError) phase_ = Phase::kEnded;
  if (const std::unique_ptr<Heads> heads = std::move(heads_)) {
    const bool refused = message.kind == Kind::kError;
    queue_.Append(refused ? heads->refusal : heads->events);
    if (refused) return QueueBytes(std::move(message));
  }
  std::string end = "\n\n";
  if (message.seq > position_) end = fmt::format("\nid: {}\n\n", position_ = message.seq);
  queue_.Append("data: ");
  QueueBytes(std::move(message));
  queue_.Append(end);
}

LiveConnection::Phase EventStream::QueueEnd(int code, std::string_view reason) {
  std::string message = fmt::format(R"({{"type":"close","code":{},"reason":)", code);
  AppendJsonString(&message, reason);
  message += '}';
  if (const std::unique_ptr<Heads> heads = std::move(heads_)) {
    queue_.Append(heads->refusal + message);
  } else {
    queue_.Append(fmt::format("data: {}\n\n", message));
  }
  return Phase::kEnded;
}

void EventStream::WaitForInput() {
  if (phase_ != Phase::kEnded) WaitReadable();
}

void EventStream::OnReadable() {
  // There is nothing to say after the request.
  if (Stream::Receive(loop_->scratch(), IoLoop::kScratchBytes) != 0) return Stream::Close();
  WaitForInput();
}

void EventStream::OnReadDeadline(DeadlineClass which) {
  if (which != DeadlineClass::kSocketIdle) return Stream::Close();
  // A comment: proxies end connections on which nothing moves.
  if (!blocked() && !heads_) queue_.Append(":\n\n");
  loop_->FlushSoon(this);
  ArmRead(DeadlineClass::kSocketIdle);
  if (session_) session_->OnActivity();  // which looks whether the token still holds
}

}  // namespace kalamdb::server
