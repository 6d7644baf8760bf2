// What clients send: one shape of messages, in JSON or MessagePack.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/status.h"
#include "live/wire_writer.h"
#include "topics/requests.h"

namespace kalamdb::live {

struct SnapshotOptions {
  std::optional<uint32_t> batch_size;
  std::optional<uint32_t> last_rows;
  std::optional<int64_t> from;

  // 0 asks for an empty snapshot, but must not make a resume skip changes.
  [[nodiscard]] uint32_t page_rows() const {
    constexpr uint32_t kUsualRows = 1000;
    return from && batch_size == 0u ? kUsualRows : batch_size.value_or(kUsualRows);
  }
};

struct ClientMessage {
  enum class Type : uint8_t {
    kAuthenticate,
    kSubscribe,
    kNextBatch,
    kUnsubscribe,
    kConsume,
    kTopicAck,
    kPing
  } type = Type::kPing;
  bool wants_reply = false;  // kPing
  // kAuthenticate
  std::string token;
  Serialization serialization = Serialization::kJson;
  bool gzip = false;  // a client that does not say so may not expect it
  // all that concern a subscription or a consumer
  std::string subscription_id;
  std::string sql;
  std::string default_ns;  // kSubscribe: of table names without one; lower case, may be empty
  bool replaces = false;   // kSubscribe: see AnswerPlace
  std::optional<SnapshotOptions> options;      // none: changes only
  std::optional<int64_t> last_seq;             // kNextBatch
  std::optional<topics::Fetch> fetch;          // kConsume
  std::optional<topics::Acknowledgement> ack;  // kTopicAck: partition and offset
};

// Accepts any bytes. For JSON, the reason of the Close frame is "Invalid message: " and the error's
// message, which says what is wrong.
Result<ClientMessage> ParseClientMessage(Serialization serialization, std::string_view bytes);

// {"batch_size":5,"from":3}: keys sorted, unset members omitted; as system.live shows options.
std::string OptionsJson(const SnapshotOptions& options);

}  // namespace kalamdb::live
