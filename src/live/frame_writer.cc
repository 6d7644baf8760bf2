#include "live/frame_writer.h"

#include "live/gzip.h"

namespace kalamdb::live {

namespace {
// Longer ones would hold up the thread's other connections; they go out as they are.
constexpr size_t kMaxCompressed = 64 << 10;
}  // namespace

void FrameWriter::Message(std::string message) {
  if (gzip_ && message.size() <= kMaxCompressed) {
    std::string packed;
    if (GzipIfSmaller(message, &packed)) {
      outbox_->Send(true, std::move(packed));
      return;
    }
  }
  outbox_->Send(serialization_ == Serialization::kMsgpack, std::move(message));
}

void FrameWriter::Change(std::string_view subscription_id, const SharedBytes& body,
                         const SendMemory& memory) {
  std::string head = ChangeHead(serialization_, subscription_id);
  std::string tail = ChangeTail(serialization_, subscription_id);
  const size_t size = head.size() + body->size() + tail.size();
  if (gzip_ && size >= kGzipThreshold && size <= memory.Allowance(kMaxCompressed)) {
    Message(head + *body + tail);
  } else if (serialization_ == Serialization::kMsgpack) {
    outbox_->SendSharedBinary(std::move(head), body, std::move(tail));
  } else {
    outbox_->SendShared(std::move(head), body, std::move(tail));
  }
}

void FrameWriter::Error(std::string_view subscription_id, std::string_view code,
                        std::string_view message) {
  outbox_->SendError({subscription_id, code, message},
                     ErrorMessage(subscription_id, code, message));
}

void FrameWriter::AskToReload(std::string_view subscription_id, std::string_view why) {
  outbox_->SendError({subscription_id, kResumeTooOld, why, /*only_warns=*/true},
                     ErrorMessage(subscription_id, kResumeTooOld, why));
}

}  // namespace kalamdb::live
