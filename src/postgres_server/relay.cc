#include "postgres_server/relay.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <utility>

#include "postgres/conversation.h"
#include "postgres/errors.h"
#include "server/server_context.h"
#include "server/stream.h"

namespace kalamdb::server {
namespace {

// The kernel would keep megabytes for a slow client, and take more only in large steps. The leader
// would then think that the client has stopped reading.
constexpr int kMostUnsentToClient = 64 << 10, kMostUnreadFromLeader = 128 << 10;

// One of the two sockets. It is read only while the other one has room, so a relay holds at most
// one piece in each direction.
class RelayEnd : public Stream {
 public:
  // Sends `bytes`, or queues what the socket does not take.
  void Send(std::string_view bytes) {
    queue_.Append(bytes, loop_->spare_queues());
    Flush();
  }

 protected:
  RelayEnd(IoLoop* loop, net::Transport transport, const IpAddress& peer)
      : Stream(loop, std::move(transport), peer) {
    send_class_ = DeadlineClass::kSocketSlow;
  }

  // False: at least one of them cannot be watched, and both end.
  static bool Join(RelayEnd* client, RelayEnd* leader) {
    client->other_ = leader;
    leader->other_ = client;
    if (client->Open(/*handed_over=*/true) && leader->Open()) return true;
    client->Close();
    leader->Close();
    return false;
  }

  // Passes them to the other end, which is there.
  virtual void Pass(std::string_view bytes) = 0;
  virtual void OnOtherClosed() { ChooseWait(); }

  void OnReadable() override {
    constexpr size_t kPieceBytes = 16 << 10;
    if (other_ == nullptr) return;
    const ssize_t n = Receive(loop_->scratch(), kPieceBytes);
    if (n < 0) return Close();
    if (n > 0) Pass({loop_->scratch(), static_cast<size_t>(n)});
    ChooseWait();
  }
  void OnDrained() override { (other_ != nullptr ? other_ : this)->ChooseWait(); }
  void ChooseWait() override {
    if (closed() || lingering()) return;
    if (other_ == nullptr && !blocked()) return Linger();
    if (other_ != nullptr && !other_->blocked()) WaitReadable();
  }
  void OnClose() override {
    RelayEnd* const other = std::exchange(other_, nullptr);
    if (other == nullptr) return;
    other->other_ = nullptr;
    other->Guard([other] { other->OnOtherClosed(); });
  }
  [[nodiscard]] bool other_is_blocked() const { return other_ != nullptr && other_->blocked(); }

  RelayEnd* other_ = nullptr;  // null: it is closed, and this end sends what it has and ends too
};

class ClientEnd final : public RelayEnd {
 public:
  ClientEnd(PostgresSessions* sessions, IoLoop* loop, ClientSocket socket)
      : RelayEnd(loop, std::move(socket.transport), socket.peer),
        sessions_(sessions),
        counted_(socket.counted) {
    setsockopt(fd(), IPPROTO_TCP, TCP_NOTSENT_LOWAT, &kMostUnsentToClient, sizeof(int));
  }

  void Begin(RelayEnd* leader, std::string_view greeting, std::string_view rest) {
    if (!Join(this, leader)) return;
    ArmRead(DeadlineClass::kFirstByte);
    leader->Send(greeting);
    if (other_ != nullptr && !rest.empty()) Pass(rest);
    ChooseWait();
  }
  void SendAnswer(std::string_view bytes) {
    postgres::Conversation next = conversation_;
    next.FromServer(bytes);
    if (IsStranger() && next.logged_in()) {
      // Others may have logged in since the leader was told whether there is room.
      if (sessions_->RoomForRelay(*loop_->context()) == PostgresSessions::Room::kNobody)
        return End(kNodeIsFull);
      sessions_->OnRelayBegun();
      DisarmRead();
    }
    conversation_ = next;
    Send(bytes);
    if (!loop_->context()->serves()) OnShutdown();
  }
  // `why` is static text.
  void End(std::string_view why) {
    why_ = why;
    other_->Close();
  }

 private:
  void Pass(std::string_view bytes) override {
    conversation_.FromClient(bytes);
    other_->Send(bytes);
  }
  // A client with a statement under way is not told why. It sees its connection break, as when a
  // server dies, because the statement may have been done. Nor is a stranger whose leader has
  // closed, because that is how a request to cancel ends.
  void OnOtherClosed() override {
    if (IsStranger() ? !why_.empty() && conversation_.takes_error() : conversation_.idle()) {
      std::string error;
      postgres::AppendError(
          &error,
          {.severity = "FATAL",
           .state = IsStranger() ? postgres::kCannotConnect : postgres::kAdminShutdown,
           .message = why_.empty() ? "the leader of the cluster is lost: connect again" : why_});
      Send(error);
    }
    ChooseWait();
  }
  void ChooseWait() override {
    if (peer_ended() && !closed()) OnPeerEnded();
    RelayEnd::ChooseWait();
  }
  // Nothing is read while the leader has no room, so no read finds the end of the input.
  void OnPeerEnded() override {
    if (other_is_blocked()) Close();
  }
  // The leader limits the time of a login. The deadline only lets a full server close a stranger.
  void OnReadDeadline(DeadlineClass which) override { ArmRead(which); }
  void OnSendStalled() override { CloseUnlessReading(); }
  void OnClose() override {
    if (counted_) loop_->context()->connections_per_address.Close(peer_);
    if (!IsStranger()) sessions_->OnRelayEnded();
    // So that a quiet step gives its memory back.
    if (ActivityMonitor* const activity = loop_->context()->deps.activity) activity->Touch();
    RelayEnd::OnClose();
  }
  // A server that ends for good lets the running statement finish. One that changes its role does
  // not, because the whole cluster may be waiting for it.
  void OnShutdown() override {
    const bool finishes = loop_->context()->ends() && !IsStranger() && !conversation_.idle();
    if (other_ != nullptr && !finishes) End(postgres::kEndedByAdministrator);
  }
  [[nodiscard]] bool IsStranger() const override { return !conversation_.logged_in(); }

  PostgresSessions* const sessions_;
  const bool counted_;
  postgres::Conversation conversation_;
  std::string_view why_;  // of End
};

class LeaderEnd final : public RelayEnd {
 public:
  LeaderEnd(IoLoop* loop, LeaderLink link)
      : RelayEnd(loop, std::move(link.transport), {}), term_(link.term) {
    setsockopt(fd(), SOL_SOCKET, SO_RCVBUF, &kMostUnreadFromLeader, sizeof(int));
  }

  void Begin() {
    if (other_ == nullptr) return;
    ArmRead(DeadlineClass::kRelayCheck);
    ChooseWait();
  }

 private:
  [[nodiscard]] ClientEnd* client() const { return static_cast<ClientEnd*>(other_); }

  void Pass(std::string_view bytes) override { client()->SendAnswer(bytes); }
  void ChooseWait() override {
    if (other_ == nullptr && blocked()) return Close();
    RelayEnd::ChooseWait();
  }
  // A leader that is paused or cut off closes nothing. One that has handed its lead over gets one
  // more period, to send its last answer and its own goodbye.
  void OnReadDeadline(DeadlineClass) override {
    if (std::exchange(outdated_, loop_->context()->deps.cluster->watch().term() != term_))
      return client()->End("the cluster has another leader: connect again");
    ArmRead(DeadlineClass::kRelayCheck);
  }
  // The leader reads little while a statement runs, which may take long.
  void OnSendStalled() override {}
  void OnShutdown() override {}  // the client's end decides

  const uint64_t term_;
  bool outdated_ = false;
};

}  // namespace

void BeginRelay(PostgresSessions* sessions, IoLoop* loop, ClientSocket client, LeaderLink link,
                std::string_view greeting, std::string_view rest) {
  // The loop holds the references. An end whose partner cannot be made would wait for ever.
  auto* const client_end = new ClientEnd(sessions, loop, std::move(client));
  client_end->Guard([&] {
    auto* const leader_end = new LeaderEnd(loop, std::move(link));
    client_end->Begin(leader_end, greeting, rest);
    leader_end->Begin();
  });
}

}  // namespace kalamdb::server
