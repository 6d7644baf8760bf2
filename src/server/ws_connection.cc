// Life of a WebSocket connection.
#include "server/ws_connection.h"

#include "server/input_turn.h"
#include "server/server_context.h"

namespace kalamdb::server {
namespace {

// The message limit for a client that is not authenticated yet.
constexpr uint64_t kMaxFirstMessage = 16 << 10;
// Beyond it a message that arrives in parts counts among the requests that take memory.
constexpr size_t kSmallMessage = 16 << 10;
// Bytes that are parsed between two checks of the time slice.
constexpr size_t kFedAtOnce = 256;

}  // namespace

void WsConnection::Begin(IoLoop* loop, net::Transport transport, const IpAddress& peer,
                         const IpAddress& client, live::SessionRequest request,
                         std::string_view handshake, std::string rest) {
  auto* c = new WsConnection(loop, std::move(transport), peer, client);  // the loop's reference
  c->Start(std::move(request), handshake, [&] {
    // A session that refuses at once has closed, and the time for that runs already.
    if (c->phase_ == Phase::kOpen) {
      c->ArmRead(c->session_->auth_started() ? DeadlineClass::kSocketIdle
                                             : DeadlineClass::kSocketAuth);
    }
    if (!rest.empty()) {
      c->Receive(rest.data(), rest.size());
    } else {
      c->WaitForInput();
    }
  });
}

WsConnection::WsConnection(IoLoop* loop, net::Transport transport, const IpAddress& peer,
                           const IpAddress& client)
    : LiveConnection(loop, std::move(transport), peer, client),
      reader_(ws::Sender::kClient, loop->context()->config.security.max_ws_message_size) {}

void WsConnection::OnReadable() {
  const ssize_t n = Stream::Receive(loop_->scratch(), IoLoop::kScratchBytes);
  if (n < 0) return Stream::Close();
  if (n == 0) return WaitForInput();
  Receive(loop_->scratch(), static_cast<size_t>(n));
}

void WsConnection::OnResume() {
  const std::unique_ptr<std::string> bytes = std::move(backlog_);
  if (bytes != nullptr && phase_ != Phase::kEnded) Receive(bytes->data(), bytes->size());
}

bool WsConnection::CountHeld() {
  if (reader_.held() <= kSmallMessage) {
    memory_.reset();
    return true;
  }
  if (memory_ == nullptr) {
    RequestMemory& all = loop_->context()->request_memory;
    memory_ = std::make_unique<MemoryShare>(
        session_ ? all.ShareFor(session_->user(), session_->role(), client_)
                 : all.ShareFor(client_));
  }
  return memory_->Resize(reader_.held());
}

void WsConnection::Receive(char* bytes, size_t size) {
  if (session_) {
    session_->OnActivity();
    const uint64_t most = loop_->context()->config.security.max_ws_message_size;
    reader_.set_max_message(session_->user().empty() ? std::min(most, kMaxFirstMessage) : most);
  }
  InputTurn turn(loop_->context()->deps.clock);
  int code = 0;
  for (size_t fed = 0; fed < size && code == 0 && phase_ != Phase::kEnded; fed += kFedAtOnce) {
    if (fed != 0 && turn.Over()) {
      backlog_ = std::make_unique<std::string>(bytes + fed, size - fed);
      Yield();
      break;
    }
    code = reader_.Feed(bytes + fed, std::min(kFedAtOnce, size - fed), this);
  }
  if (code == 0 && !CountHeld()) {
    return Close(ws::kTryAgainLater, "Too many large messages at once; try again");
  }
  if (code != 0) {
    EndSession();
    if (phase_ == Phase::kOpen) {
      QueueEnd(code, code == ws::kBadPayload ? "Text is not UTF-8" : "Protocol error");
    }
    phase_ = Phase::kEnded;
    loop_->FlushSoon(this);
  }
  ArmForActivity();
  WaitForInput();
}

void WsConnection::WaitForInput() {
  if (phase_ == Phase::kEnded) return;  // FlushTurn or OnDrained goes on
  // A client that sends and does not read is not read from either: its pongs and errors would pile
  // up.
  const ServerContext& context = *loop_->context();
  uint64_t most = context.config.websocket.max_queued_bytes;
  if (context.deps.send_memory != nullptr) most = context.deps.send_memory->Allowance(most);
  if (session_ && session_->user().empty()) most = 0;
  if (blocked() && queue_.bytes() > most) return;
  WaitReadable();
}

void WsConnection::ArmForActivity() {
  if (closed() || phase_ != Phase::kOpen || !session_) return;
  if (read_deadline() == DeadlineClass::kSocketAuth && !session_->auth_started()) return;
  ArmRead(DeadlineClass::kSocketIdle);
}

bool WsConnection::OnMessage(bool binary, std::string_view message) {
  if (phase_ != Phase::kOpen || !session_) return phase_ != Phase::kEnded;
  binary ? session_->OnBinary(message) : session_->OnText(message);
  return phase_ != Phase::kEnded;
}

bool WsConnection::OnOversized() {
  if (phase_ == Phase::kOpen && session_) session_->OnTooLarge();
  return phase_ != Phase::kEnded;
}

bool WsConnection::OnPing(std::string_view payload) {
  if (phase_ != Phase::kOpen) return phase_ != Phase::kEnded;
  QueueFrame(ws::Opcode::kPong, payload);
  return true;
}

bool WsConnection::OnPeerClose(int code, std::string_view reason) {
  EndSession();
  if (phase_ == Phase::kOpen) QueueEnd(code, reason);
  phase_ = Phase::kEnded;
  loop_->FlushSoon(this);
  return false;
}

void WsConnection::Queue(live::ServerMessage&& message) {
  std::string header;
  ws::AppendFrameHeader(
      &header, message.binary ? ws::Opcode::kBinary : ws::Opcode::kText,
      message.head.size() + (message.body ? message.body->size() : 0) + message.tail.size());
  queue_.Append(header);
  QueueBytes(std::move(message));
}

void WsConnection::QueueFrame(ws::Opcode opcode, std::string_view payload) {
  std::string frame;
  ws::AppendFrameHeader(&frame, opcode, payload.size());
  frame.append(payload);
  queue_.Append(frame);
  queue_.ChargeTo(loop_->context()->deps.send_memory);
  loop_->FlushSoon(this);
}

LiveConnection::Phase WsConnection::QueueEnd(int code, std::string_view reason) {
  std::string frame;
  ws::AppendCloseFrame(&frame, code, reason);
  queue_.Append(frame);
  return Phase::kClosing;
}

bool WsConnection::AllowAuthAttempt() { return loop_->context()->AllowLogin(client_); }

void WsConnection::OnReadDeadline(DeadlineClass which) {
  const auto wait_for_reader = [this] {
    ArmRead(DeadlineClass::kSocketIdle);
    if (session_) session_->OnSilence();
  };
  switch (which) {
    case DeadlineClass::kSocketAuth:
      if (session_ && !session_->auth_started()) return session_->OnAuthTimeout();
      return ArmForActivity();
    case DeadlineClass::kSocketIdle:
      // A full socket has its own deadline, and what the client sent may be waiting unread.
      if (blocked()) return wait_for_reader();
      QueueFrame(ws::Opcode::kPing, {});
      return ArmRead(DeadlineClass::kSocketPong);
    case DeadlineClass::kSocketPong:
      // The client cannot answer the ping before it has read the data in front of it.
      if (blocked()) return wait_for_reader();
      return Close(ws::kNormalClosure, "Heartbeat timeout");
    default:
      return Stream::Close();
  }
}

}  // namespace kalamdb::server
