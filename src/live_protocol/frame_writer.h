// Writes the messages of one connection in the form that it negotiated, and hands them to its
// Outbox.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "base/send_memory.h"
#include "live_api/outbox.h"
#include "live_protocol/server_messages.h"

namespace kalamdb::live {

class FrameWriter {
 public:
  FrameWriter(Outbox* outbox, bool may_compress) : outbox_(outbox), may_compress_(may_compress) {}

  // Holds for every message from here on.
  void Negotiate(Encoding encoding) { encoding_ = encoding; }
  [[nodiscard]] Encoding encoding() const { return encoding_; }
  [[nodiscard]] Serialization serialization() const { return encoding_.serialization; }
  [[nodiscard]] Outbox* outbox() const { return outbox_; }

  // --- In the negotiated form; `id` is that of the subscription.
  // See AckMessage, ColumnsMessage and BatchMessage.
  void Ack(std::string_view id, const BatchControl& control, std::span<const ShownColumn> columns,
           bool replaces);
  void Columns(std::string_view id, std::span<const ShownColumn> columns);
  void Batch(std::string_view id, std::span<const PageRow> rows, const BatchControl& control);
  // `body` is that of an EncodedChange. Compression copies it for this connection, so it is left
  // out when `memory` has no room for that, or when the change is `late` already.
  void Change(std::string_view id, int64_t seq, const SharedBytes& body, const SendMemory& memory,
              bool late = false);

  // --- Plain JSON text, whatever was negotiated.
  void Text(std::string json) { outbox_->Send({.head = std::move(json)}); }
  void Error(std::string_view id, const Refusal& refusal) { SendError(Kind::kError, id, refusal); }
  // The error RESUME_TOO_OLD, for a subscription that goes on.
  void AskToReload(std::string_view id, std::string_view why) {
    SendError(Kind::kReload, id, {kResumeTooOld, std::string(why)});
  }

 private:
  using Kind = ServerMessage::Kind;

  [[nodiscard]] bool compresses() const { return encoding_.gzip && may_compress_; }
  [[nodiscard]] bool packs() const { return serialization() == Serialization::kMsgpack; }
  // `bytes` are a whole message in this connection's serialization.
  void SendWhole(Kind kind, std::string_view id, int64_t seq, std::string bytes);
  void SendError(Kind kind, std::string_view id, const Refusal& refusal);

  Outbox* const outbox_;
  Encoding encoding_;
  const bool may_compress_;
};

}  // namespace kalamdb::live
