// WebSocket frames (RFC 6455 section 5) without extensions: the one codec of the server and of
// the client library.
//
//   0               1               2 ..
//   F R R R opcode  M length:7      [length:16 | length:64] [masking key:32] payload
//
// F: last frame of its message. M: payload is masked; set on every frame of a client and on none of
// a server.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

namespace kalamdb::ws {

enum class Opcode : uint8_t {
  kContinuation = 0,
  kText = 1,
  kBinary = 2,
  kClose = 8,
  kPing = 9,
  kPong = 10,
};

enum class Sender : uint8_t { kClient, kServer };

// Close codes, as RFC 6455 and its registry name them. Clients come back after kGoingAway and
// kTryAgainLater, and take kPolicyViolation for a refusal of their token.
inline constexpr int kNormalClosure = 1000;
inline constexpr int kGoingAway = 1001;
inline constexpr int kProtocolError = 1002;
inline constexpr int kBadPayload = 1007;
inline constexpr int kPolicyViolation = 1008;
inline constexpr int kInternalError = 1011;
inline constexpr int kTryAgainLater = 1013;

inline constexpr size_t kMaxControlPayload = 125;

// Appends the header of an unmasked, unfragmented frame.
void AppendFrameHeader(std::string* out, Opcode opcode, uint64_t payload_size);
// Appends one whole frame of a client.
void AppendMaskedFrame(std::string* out, Opcode opcode, std::string_view payload, uint32_t mask);
// The payload of a Close frame. It is empty for `code` 0. The reason is cut at a character boundary
// within 123 bytes.
std::string ClosePayload(int code, std::string_view reason);
// Appends an unmasked Close frame.
void AppendCloseFrame(std::string* out, int code, std::string_view reason);

// Receives what a MessageReader finds. The views are valid only during the call. Returning false
// stops the reader.
class MessageSink {
 public:
  virtual bool OnMessage(bool binary, std::string_view message) = 0;
  // A message exceeded the limit; its bytes were skipped.
  virtual bool OnOversized() = 0;
  virtual bool OnPing(std::string_view payload) = 0;
  virtual bool OnPong() = 0;
  // `code` 0: the frame was empty.
  virtual bool OnPeerClose(int code, std::string_view reason) = 0;

 protected:
  ~MessageSink() = default;
};

// Reassembles messages from bytes that come in any portions. Between messages it holds no memory.
class MessageReader {
 public:
  MessageReader(Sender sender, uint64_t max_message);
  ~MessageReader();
  MessageReader(const MessageReader&) = delete;
  MessageReader& operator=(const MessageReader&) = delete;

  // Unmasks in place. Returns 0, or the close code after a protocol violation; do not call it again
  // after a violation.
  [[nodiscard]] int Feed(char* bytes, size_t size, MessageSink* sink);
  // From the next message on; 4 GiB at most.
  void set_max_message(uint64_t bytes) { max_message_ = std::min<uint64_t>(bytes, UINT32_MAX); }
  // The bytes that the reader holds of an incomplete message.
  [[nodiscard]] size_t held() const;
  // Whether it is in the middle of a message that is over the limit.
  [[nodiscard]] bool skipping() const;

 private:
  struct State;
  int Run(State* s, char* bytes, size_t size, MessageSink* sink);
  int FinishFrame(State* s, std::string_view payload, MessageSink* sink, bool* stop) const;

  std::unique_ptr<State> state_;  // only in the middle of a message or frame
  uint32_t max_message_ = 0;
  const Sender sender_;
};

// The header Sec-WebSocket-Accept for a client's Sec-WebSocket-Key (RFC 6455 4.2.2).
std::string AcceptOf(std::string_view key);

}  // namespace kalamdb::ws
