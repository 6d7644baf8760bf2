// A WebSocket connection: frames, heartbeats and the closing handshake around one live::Session.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "base/memory_share.h"
#include "http/ws_frame.h"
#include "server/live_connection.h"

namespace kalamdb::server {

class WsConnection final : public LiveConnection, private ws::MessageSink {
 public:
  // Takes over `socket`, sends `handshake`, and reads `rest` as the first frames.
  static void Begin(IoLoop* loop, net::Transport transport, const IpAddress& peer,
                    const IpAddress& client, live::SessionRequest request,
                    std::string_view handshake, std::string rest);

  bool AllowAuthAttempt() override;

 private:
  WsConnection(IoLoop* loop, net::Transport transport, const IpAddress& peer,
               const IpAddress& client);

  // --- LiveConnection
  void Queue(live::ServerMessage&& message) override;
  Phase QueueEnd(int code, std::string_view reason) override;
  void WaitForInput() override;

  // --- Stream
  void OnReadable() override;
  void OnResume() override;
  void OnReadDeadline(DeadlineClass which) override;

  // --- MessageSink
  bool OnMessage(bool binary, std::string_view message) override;
  bool OnOversized() override;
  bool OnPing(std::string_view payload) override;
  bool OnPong() override { return phase_ != Phase::kEnded; }
  bool OnPeerClose(int code, std::string_view reason) override;

  void Receive(char* bytes, size_t size);
  // Counts what the reader holds of a long message. False: the server has no room for it.
  bool CountHeld();
  void QueueFrame(ws::Opcode opcode, std::string_view payload);
  void ArmForActivity();

  ws::MessageReader reader_;
  std::unique_ptr<std::string> backlog_;  // bytes for its next turn
  std::unique_ptr<MemoryShare> memory_;   // of a long message that is not complete; else null
};

}  // namespace kalamdb::server
