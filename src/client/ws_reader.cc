// Copies what the codec of http/ws_frame.h finds.
#include "client/ws_reader.h"

namespace kalamdb::client {

Status WsReader::Feed(std::span<char> bytes) {
  const int code = frames_.Feed(bytes.data(), bytes.size(), this);
  if (code == 0 && !oversized_ && !frames_.skipping()) return Status::Ok();
  const char* const what = code == 0                 ? "message too large"
                           : code == ws::kBadPayload ? "text is not UTF-8"
                                                     : "a malformed frame";
  return {ErrorCode::kUnavailable, std::string("WebSocket protocol violation: ") + what};
}

bool WsReader::Next(WsMessage* message) {
  if (ready_.empty()) return false;
  *message = std::move(ready_.front());
  ready_.pop_front();
  return true;
}

bool WsReader::OnMessage(bool binary, std::string_view message) {
  ready_.push_back({binary ? ws::Opcode::kBinary : ws::Opcode::kText, std::string(message)});
  return true;
}

bool WsReader::OnOversized() {
  oversized_ = true;
  return false;
}

bool WsReader::OnPing(std::string_view payload) {
  ready_.push_back({ws::Opcode::kPing, std::string(payload)});
  return true;
}

bool WsReader::OnPeerClose(int code, std::string_view reason) {
  ready_.push_back({ws::Opcode::kClose, std::string(reason), code});
  return true;
}

}  // namespace kalamdb::client
