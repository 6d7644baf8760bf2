// A connection that carries one live::Session: what waits for the socket, how both ends learn of
// the end, and the session's life. What a message looks like on the wire is for WsConnection and
// EventStream.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "live_api/session.h"
#include "server/stream.h"

namespace kalamdb::server {

class LiveConnection : public Stream, public live::Outbox {
 public:
  // --- live::Outbox
  void Send(live::ServerMessage&& message) final;
  void NoteCommit(int64_t committed_micros) final;
  void Close(int code, std::string_view reason) final;
  [[nodiscard]] size_t queued_bytes() const final { return queue_.bytes(); }
  void NotifyWhenDrained() final;

  void FlushTurn() final;

 protected:
  // kOpen -> kClosing (the client is told, and has to answer) -> kEnded (nothing more is said).
  enum class Phase : uint8_t { kOpen, kClosing, kEnded };

  LiveConnection(IoLoop* loop, net::Transport transport, const IpAddress& peer,
                 const IpAddress& client);
  ~LiveConnection() override;
  // Queues `head` and opens the session; `go_on` is called when both are there. The admission of
  // the connection was counted (websocket_upgrade.h) and is given back when the socket closes.
  void Start(live::SessionRequest request, std::string_view head,
             const std::function<void()>& go_on);

  virtual void Queue(live::ServerMessage&& message) = 0;
  // Tells the client that the connection ends. Returns the next phase.
  virtual Phase QueueEnd(int code, std::string_view reason) = 0;
  virtual void WaitForInput() = 0;

  void QueueBytes(live::ServerMessage&& message);
  void EndSession();

  std::unique_ptr<live::Session> session_;
  const IpAddress client_;
  Phase phase_ = Phase::kOpen;

 private:
  // --- Stream
  void OnDrained() final;
  void OnSendStalled() final;
  void OnClose() final;
  void OnShutdown() final;
  [[nodiscard]] bool IsStranger() const final { return !session_ || !session_->auth_started(); }

  // The client does not read.
  void GiveUp();

  bool drain_wanted_ = false;  // the session asked to be told when the queue is empty
  bool drained_ = false;       // it is, and the session is told in the next turn
  int64_t oldest_commit_ = 0;  // of the changes in the queue; 0: none, or the socket was full
};

}  // namespace kalamdb::server
