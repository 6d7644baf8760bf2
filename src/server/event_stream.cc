#include "server/event_stream.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include "base/json_text.h"
#include "http/ws_frame.h"
#include "server/server_context.h"

namespace kalamdb::server {

namespace {

// The kernel closes the connection when the client confirms nothing for so long.
constexpr unsigned kUnconfirmedMillis = 30'000;

}  // namespace

void EventStream::Begin(IoLoop* loop, net::Transport transport, const IpAddress& peer,
                        const Exchange& exchange, const live::SubscribeRequest& subscription,
                        Heads heads) {
  live::SessionRequest session;
  session.client_ip = exchange.client.ToString();
  session.identity = exchange.identity;
  session.expires_seconds = exchange.token_expires_seconds;
  // The loop's reference.
  auto* c = new EventStream(loop, std::move(transport), peer, exchange.client, std::move(heads));
  c->Start(std::move(session), {}, [&] {
    if (subscription.resumes()) c->position_ = *subscription.options->from;
    if (c->session_) c->session_->Subscribe(subscription);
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

std::string EventStream::CloseMessage(int code, std::string_view reason) {
  std::string message = fmt::format(R"({{"type":"close","code":{},"reason":)", code);
  AppendJsonString(&message, reason);
  return message + '}';
}

Response EventStream::TryAgain(std::string_view reason) {
  return {200, kEventsType, fmt::format("data: {}\n\n", CloseMessage(ws::kTryAgainLater, reason)),
          std::string(kEventsHeaders)};
}

LiveConnection::Phase EventStream::QueueEnd(int code, std::string_view reason) {
  const std::string message = CloseMessage(code, reason);
  const std::unique_ptr<Heads> heads = std::move(heads_);
  // A browser connects again after a stream has ended, but never after a refusal.
  const bool is_temporary = code == ws::kGoingAway || code == ws::kTryAgainLater;
  if (heads != nullptr && !is_temporary) {
    queue_.Append(heads->refusal + message);
  } else {
    queue_.Append(fmt::format("{}data: {}\n\n", heads != nullptr ? heads->events : "", message));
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
