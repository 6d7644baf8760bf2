#include "cluster/envelope.h"

#include "base/bytes.h"

namespace kalamdb::cluster {

std::string EncodeEnvelope(const Envelope& envelope) {
  std::string out;
  AppendVarint(&out, envelope.from);
  AppendVarint(&out, envelope.term);
  AppendVarint(&out, envelope.leader);
  AppendVarint(&out, static_cast<uint64_t>(envelope.stamp));
  AppendVarint(&out, static_cast<uint64_t>(envelope.confirms));
  AppendVarint(&out, envelope.reached);
  AppendLengthPrefixed(&out, envelope.address);
  for (const std::string& message : envelope.messages) AppendLengthPrefixed(&out, message);
  return out;
}

Result<Envelope> DecodeEnvelope(std::string_view bytes) {
  ByteReader in(bytes);
  Envelope envelope;
  envelope.from = in.Varint();
  envelope.term = in.Varint();
  envelope.leader = in.Varint();
  envelope.stamp = static_cast<int64_t>(in.Varint());
  envelope.confirms = static_cast<int64_t>(in.Varint());
  envelope.reached = in.Varint();
  envelope.address = in.LengthPrefixed();
  while (in.ok() && !in.empty()) {
    if (const std::string_view message = in.LengthPrefixed(); !message.empty()) {
      envelope.messages.emplace_back(message);
    }
  }
  if (!in.ok() || envelope.from == 0) {
    return Status(ErrorCode::kInvalidInput, "no messages of another node");
  }
  return envelope;
}

}  // namespace kalamdb::cluster
