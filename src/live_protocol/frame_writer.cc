#include "live_protocol/frame_writer.h"

#include <algorithm>

#include "live_protocol/gzip.h"

namespace kalamdb::live {

namespace {
// Longer ones would hold up the thread's other connections; they go out as they are.
constexpr size_t kMaxCompressed = 64 << 10;
}  // namespace

void FrameWriter::SendWhole(Kind kind, std::string_view id, int64_t seq, std::string bytes) {
  std::string smaller;
  const bool compressed =
      compresses() && bytes.size() <= kMaxCompressed && GzipIfSmaller(bytes, &smaller);
  outbox_->Send({.kind = kind,
                 .subscription_id = id,
                 .seq = seq,
                 .binary = compressed || packs(),
                 .head = std::move(compressed ? smaller : bytes)});
}

void FrameWriter::Ack(std::string_view id, const BatchControl& control,
                      std::span<const ShownColumn> columns, bool replaces) {
  SendWhole(Kind::kAck, id, 0, AckMessage(serialization(), id, control, columns, replaces));
}

void FrameWriter::Columns(std::string_view id, std::span<const ShownColumn> columns) {
  SendWhole(Kind::kColumns, id, 0, ColumnsMessage(serialization(), id, columns));
}

void FrameWriter::Batch(std::string_view id, std::span<const PageRow> rows,
                        const BatchControl& control) {
  int64_t seq = rows.empty() ? control.last_seq.value_or(0) : 0;
  for (const PageRow& row : rows) {
    if (!row.is_delete) seq = std::max(seq, row.seq);
  }
  SendWhole(Kind::kPage, id, seq, BatchMessage(serialization(), id, rows, control));
}

void FrameWriter::Change(std::string_view id, int64_t seq, const SharedBytes& body,
                         const SendMemory& memory, bool late) {
  ServerMessage message{.kind = Kind::kChange,
                        .subscription_id = id,
                        .seq = seq,
                        .binary = packs(),
                        .head = ChangeHead(serialization(), id),
                        .body = body,
                        .tail = ChangeTail(serialization(), id)};
  const size_t size = message.head.size() + body->size() + message.tail.size();
  if (compresses() && !late && size >= kGzipThreshold && size <= memory.Allowance(kMaxCompressed)) {
    return SendWhole(Kind::kChange, id, seq, message.head + *body + message.tail);
  }
  outbox_->Send(std::move(message));
}

void FrameWriter::SendError(Kind kind, std::string_view id, const Refusal& refusal) {
  outbox_->Send({.kind = kind,
                 .subscription_id = id,
                 .error = &refusal,
                 .head = ErrorMessage(id, refusal.code, refusal.message)});
}

}  // namespace kalamdb::live
