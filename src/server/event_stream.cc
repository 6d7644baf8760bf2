#include "server/event_stream.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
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

bool IsNumber(std::string_view text) {
  return !text.empty() && text.size() < 20 &&
         std::all_of(text.begin(), text.end(), [](char c) { return c >= '0' && c <= '9'; });
}

// 0: there is none.
int64_t LeadingNumber(std::string_view text) {
  int64_t number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

// A client that reconnects automatically sends its last position in a header.
std::string PositionOf(const net::RequestHead& head) {
  const std::string from(head.value(net::Header::kLastEventId));
  return from.empty() ? QueryParameter(head.query(), "from").value_or("") : from;
}

// The message that subscribes; empty when a parameter is wrong.
std::string SubscribeMessage(const net::RequestHead& head) {
  const auto sql = QueryParameter(head.query(), "sql");
  if (!sql || !IsValidUtf8(*sql)) return {};
  std::string message = R"({"type":"subscribe","subscription":{"id":)";
  const std::string id = QueryParameter(head.query(), "id").value_or("live");
  if (!IsValidUtf8(id)) return {};
  AppendJsonString(&message, id);
  message += R"(,"sql":)";
  AppendJsonString(&message, *sql);
  if (const auto ns = QueryParameter(head.query(), "namespace")) {
    if (!IsValidUtf8(*ns)) return {};
    message += R"(,"namespace":)";
    AppendJsonString(&message, *ns);
  }
  if (QueryParameter(head.query(), "replaces") == "true") message += R"(,"replaces":true)";
  const std::string from = PositionOf(head);
  if (QueryParameter(head.query(), "snapshot") != "false" || !from.empty()) {
    std::string options;
    const auto add = [&](std::string_view name, const std::string& value) {
      if (!value.empty())
        options += fmt::format("{}\"{}\":{}", options.empty() ? "" : ",", name, value);
      return value.empty() || IsNumber(value);
    };
    if (!add("from", from)) return {};
    for (const char* name : {"batch_size", "last_rows"}) {
      if (!add(name, QueryParameter(head.query(), name).value_or(""))) return {};
    }
    message += ",\"options\":{" + options + "}";
  }
  return message + "}}";
}

// The highest _seq of a message's rows: "_seq":"384...". Quotes within values are escaped.
int64_t HighestSeq(std::string_view json) {
  constexpr std::string_view kName = "\"_seq\":\"";
  int64_t highest = 0;
  for (size_t at = json.find(kName); at != json.npos; at = json.find(kName, at)) {
    at += kName.size();
    highest = std::max(highest, LeadingNumber(json.substr(at)));
  }
  return highest;
}

std::optional<Response> RefuseRequest(Exchange* exchange, EventRequest* request) {
  const Exchange& x = *exchange;
  request->subscribe = SubscribeMessage(x.head);
  if (request->subscribe.empty()) {
    return EnvelopeError(
        x, 400, "INVALID_INPUT",
        "Expected: ?sql=SELECT..., and perhaps id, namespace, batch_size, last_rows, from, "
        "snapshot=false, replaces=true");
  }
  request->from = LeadingNumber(PositionOf(x.head));
  // Tickets are good once.
  request->token = x.issuer_answer != nullptr ? x.issuer_answer->token : TokenOf(x);
  if (request->token.empty()) {
    return EnvelopeError(x, 401, "MISSING_AUTHORIZATION", "Authentication required");
  }
  const auth::TokenCheck check = exchange->CheckToken(request->token);
  if (check.ok()) return std::nullopt;
  return RefuseToken(x, check.failure);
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
  session.bearer_token = request.token;
  session.query = "compression=none";
  // The loop's reference.
  auto* c = new EventStream(loop, std::move(transport), peer, exchange.client, std::move(heads));
  c->Start(std::move(session), {}, [&] {
    c->subscribed_ = true;
    c->position_ = request.from;
    if (c->session_) c->session_->OnText(request.subscribe);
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

void EventStream::SendError(const live::SessionError& error, std::string json) {
  if (!subscribed_ || closed() || phase_ != Phase::kOpen) return;
  if (const std::unique_ptr<Heads> heads = std::move(heads_)) {
    queue_.Append(heads->refusal);
    queue_.AppendOwned(std::move(json));
    loop_->FlushSoon(this);
  } else {
    Send(false, std::move(json));
    if (error.only_warns) return;
  }
  phase_ = Phase::kEnded;
}

void EventStream::Queue(Message message) {
  if (!subscribed_) return;
  if (const std::unique_ptr<Heads> heads = std::move(heads_)) queue_.Append(heads->events);
  const int64_t seq = std::max({HighestSeq(message.head), HighestSeq(message.tail),
                                message.body ? HighestSeq(*message.body) : 0});
  std::string end = "\n\n";
  if (seq > position_) end = fmt::format("\nid: {}\n\n", position_ = seq);
  queue_.Append("data: ");
  queue_.AppendOwned(std::move(message.head));
  if (message.body) queue_.AppendShared(std::move(message.body));
  if (!message.tail.empty()) queue_.AppendOwned(std::move(message.tail));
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
