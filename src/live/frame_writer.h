// Turns messages of the protocol into frames of the form that a connection negotiated.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "base/send_memory.h"
#include "live/server_messages.h"
#include "live/session.h"

namespace kalamdb::live {

using SharedBytes = std::shared_ptr<const std::string>;

class FrameWriter {
 public:
  explicit FrameWriter(Outbox* outbox) : outbox_(outbox) {}

  // Holds for every message from here on.
  void Negotiate(Serialization serialization, bool gzip) {
    serialization_ = serialization;
    gzip_ = gzip;
  }
  [[nodiscard]] Serialization serialization() const { return serialization_; }
  [[nodiscard]] Outbox* outbox() const { return outbox_; }

  // A message of this connection's serialization.
  void Message(std::string message);
  // `body` as ChangeSink gets it. Compression copies it for this connection, so it is left out when
  // `memory` has no room for that.
  void Change(std::string_view subscription_id, const SharedBytes& body, const SendMemory& memory);
  // Plain JSON text, whatever was negotiated: answers to authentication, and errors.
  void Text(std::string json) { outbox_->Send(false, std::move(json)); }
  void Error(std::string_view subscription_id, std::string_view code, std::string_view message);
  // The error RESUME_TOO_OLD, for a subscription that goes on.
  void AskToReload(std::string_view subscription_id, std::string_view why);

 private:
  Outbox* const outbox_;
  Serialization serialization_ = Serialization::kJson;
  bool gzip_ = false;
};

}  // namespace kalamdb::live
