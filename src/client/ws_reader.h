// The messages that a server sends on a WebSocket, queued until the caller takes them.
#pragma once

#include <cstdint>
#include <deque>
#include <span>
#include <string>
#include <string_view>

#include "base/status.h"
#include "http/ws_frame.h"

namespace kalamdb::client {

struct WsMessage {
  ws::Opcode opcode = ws::Opcode::kText;  // never kContinuation: fragments are put together
  std::string payload;                    // of kClose: the reason
  int close_code = 0;                     // 0: none
};

// Control frames come out between the fragments of a message, as they arrived. Pongs are dropped.
class WsReader final : private ws::MessageSink {
 public:
  static constexpr uint64_t kMaxMessageBytes = 64ull << 20;

  // An error when the peer breaks the protocol or sends a message over the limit; the connection is
  // of no use then.
  Status Feed(std::span<char> bytes);
  // Takes the next whole message; false when none is complete.
  bool Next(WsMessage* message);

 private:
  bool OnMessage(bool binary, std::string_view message) override;
  bool OnOversized() override;
  bool OnPing(std::string_view payload) override;
  bool OnPong() override { return true; }
  bool OnPeerClose(int code, std::string_view reason) override;

  ws::MessageReader frames_{ws::Sender::kServer, kMaxMessageBytes};
  std::deque<WsMessage> ready_;
  bool oversized_ = false;
};

}  // namespace kalamdb::client
