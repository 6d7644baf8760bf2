#include "server/live_connection.h"

#include "http/ws_frame.h"
#include "server/server_context.h"
#include "server/websocket_upgrade.h"

namespace kalamdb::server {

namespace {

constexpr std::string_view kShuttingDown = "Server shutting down";
constexpr std::string_view kNodeChanges = "The node has changed its role, or lost its leader";
constexpr uint64_t kSlowClientsPerLogLine = 10;
// A session bounds its own queue far below this; beyond it the connection is beyond help.
constexpr size_t kMaxQueuedBytes = size_t{128} << 20;

}  // namespace

LiveConnection::LiveConnection(IoLoop* loop, net::Transport transport, const IpAddress& peer,
                               const IpAddress& client)
    : Stream(loop, std::move(transport), peer), client_(client) {
  send_class_ = DeadlineClass::kSocketSlow;
}

LiveConnection::~LiveConnection() = default;

void LiveConnection::Start(live::SessionRequest request, std::string_view head,
                           const std::function<void()>& go_on) {
  if (!Open(true)) return;
  Guard([&] {
    queue_.Append(head);
    loop_->FlushSoon(this);
    session_ = loop_->context()->deps.sessions->NewSession(loop_, this, std::move(request));
    session_->OnOpen();
    go_on();
  });
}

void LiveConnection::QueueBytes(live::ServerMessage&& message) {
  queue_.AppendOwned(std::move(message.head));
  if (message.body) queue_.AppendShared(std::move(message.body));
  if (!message.tail.empty()) queue_.AppendOwned(std::move(message.tail));
}

void LiveConnection::Send(live::ServerMessage&& message) {
  if (closed() || phase_ != Phase::kOpen) return;
  // The stop itself may have caused it. Clients come back after a close, but not after an error.
  if (message.kind == live::ServerMessage::Kind::kError) {
    const std::atomic<bool>* const stopping = loop_->context()->deps.stopping;
    if (stopping != nullptr && *stopping) return Close(ws::kGoingAway, kShuttingDown);
  }
  Queue(std::move(message));
  queue_.ChargeTo(loop_->context()->deps.send_memory);
  if (queue_.bytes() > kMaxQueuedBytes) {
    GiveUp();
  }
  loop_->FlushSoon(this);
}

void LiveConnection::NoteCommit(int64_t committed_micros) {
  if (oldest_commit_ == 0 && !blocked()) oldest_commit_ = committed_micros;
}

void LiveConnection::Close(int code, std::string_view reason) {
  if (closed() || phase_ != Phase::kOpen) return;
  phase_ = QueueEnd(code, reason);
  loop_->FlushSoon(this);
  if (phase_ == Phase::kClosing) ArmRead(DeadlineClass::kSocketClose);
}

void LiveConnection::EndSession() {
  if (!session_) return;
  const std::unique_ptr<live::Session> session = std::move(session_);
  session->OnClosed();
}

void LiveConnection::FlushTurn() {
  if (phase_ != Phase::kOpen) EndSession();
  if (drained_) {
    drained_ = false;
    if (session_) session_->OnDrained();
  }
  if (!Flush()) return;
  if (oldest_commit_ != 0) {
    const int64_t now = loop_->context()->deps.clock->MonotonicMicros();
    if (!blocked()) loop_->live_delays().Record(now - oldest_commit_, now);
    oldest_commit_ = 0;
  }
  if (blocked()) return;
  if (phase_ == Phase::kEnded) return Linger();
  if (drain_wanted_) {
    drain_wanted_ = false;
    drained_ = true;
    loop_->FlushSoon(this);
  }
}

void LiveConnection::NotifyWhenDrained() {
  if (closed() || phase_ != Phase::kOpen) return;
  drain_wanted_ = true;
  loop_->FlushSoon(this);
}

void LiveConnection::OnDrained() {
  if (phase_ == Phase::kEnded) return Linger();
  if (session_) {
    drain_wanted_ = false;
    drained_ = true;
    loop_->FlushSoon(this);
  }
  WaitForInput();
}

void LiveConnection::OnSendStalled() {
  // Already saying goodbye, or nobody there to hear it.
  if (phase_ != Phase::kOpen) return Stream::Close();
  GiveUp();
}

void LiveConnection::GiveUp() {
  ServerContext& context = *loop_->context();
  // One line for several.
  if (context.slow_clients_closed++ % kSlowClientsPerLogLine == 0) {
    context.deps.log->Warn(
        "live", "the client of '{}' at {} is given up (1013): it does not read what it follows",
        session_ ? session_->user() : std::string(), client_.ToString());
  }
  Close(ws::kTryAgainLater, "Slow consumer");
}

void LiveConnection::OnClose() {
  ReleaseLiveSlot(loop_->context(), client_);
  EndSession();
}

void LiveConnection::OnShutdown() {
  const bool changes = loop_->context()->changes_role();
  Close(ws::kGoingAway, changes ? kNodeChanges : kShuttingDown);
  if (changes && Flush()) Stream::Close();
}

}  // namespace kalamdb::server
