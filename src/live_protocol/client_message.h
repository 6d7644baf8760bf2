// What clients send: one shape of messages, in JSON or MessagePack.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

#include "base/status.h"
#include "live_api/protocol.h"
#include "topics/requests.h"

namespace kalamdb::live {

struct PingRequest {
  bool wants_reply = false;
};
struct AuthRequest {
  std::string token;
  Encoding encoding;  // without gzip unless the client says so: it may not expect that
};
struct NextBatchRequest {
  std::string id;
  std::optional<int64_t> last_seq;
};
struct UnsubscribeRequest {
  std::string id;  // of a subscription or a consumer
};
struct ConsumeRequest {
  std::string id;
  topics::Fetch fetch;
};
struct TopicAckRequest {
  std::string id;
  topics::Acknowledgement ack;  // partition and offset
  bool names_partition = true;  // false: that of the consumer's last batch
};
using ClientMessage = std::variant<PingRequest, AuthRequest, SubscribeRequest, NextBatchRequest,
                                   UnsubscribeRequest, ConsumeRequest, TopicAckRequest>;

// Of its token, id and SQL.
size_t TextBytes(const ClientMessage& message);

// Accepts any bytes. For JSON, the reason of the Close frame is "Invalid message: " and the error's
// message, which says what is wrong.
Result<ClientMessage> ParseClientMessage(Serialization serialization, std::string_view bytes);

// {"batch_size":5,"from":3}: keys sorted, unset members omitted; as system.live shows options.
std::string OptionsJson(const SnapshotOptions& options);

}  // namespace kalamdb::live
