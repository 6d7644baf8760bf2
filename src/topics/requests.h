// What consumers ask of topics and what they get, whatever the wire.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/status.h"
#include "topics/claims.h"

namespace kalamdb::topics {

// A batch ends at either limit, but always has room for one message of any length.
inline constexpr int64_t kMaxBatchMessages = 10'000;
inline constexpr size_t kMaxBatchBytes = 1 << 20;

inline bool MayConsume(Role role) { return IsTrusted(role); }
// kInvalidInput: it is empty or too long. `what`: "topic_id", or the like.
Status CheckName(std::string_view what, std::string_view name);
// Never 0.
ConsumerId ConsumerNamed(std::string_view name);

// The starting point of a group that has neither acknowledged nor fetched anything.
struct Start {
  enum class Kind : uint8_t { kLatest, kEarliest, kOffset } kind = Kind::kLatest;
  int64_t offset = 0;
};

struct Fetch {
  std::string topic;
  std::string group;  // empty: nothing is claimed and nothing remembered
  ConsumerId consumer = 0;
  std::optional<uint32_t> partition = 0;  // nothing: any that has messages for the group
  Start start;
  int64_t limit = 100;
  size_t max_bytes = kMaxBatchBytes;
  // Only from a partition in which the group has no unexpired claim.
  bool ordered = false;
  // Only while this consumer holds no claim in any partition.
  bool one_at_a_time = false;
  // How many batches the consumer has been sent, if it counts them for Broker::Release.
  uint32_t batch = 0;
  int64_t wait_millis = 0;        // for a message; kNoTime: without end
  int64_t visibility_millis = 0;  // 0: as the server is configured
};

// Consecutive messages of one partition.
struct Batch {
  uint32_t partition = 0;
  std::vector<std::string> messages;  // as stored (shard/topic_message.h)
  // Behind the last message. Of an empty batch: where the group would begin after a restart.
  int64_t next_offset = 0;
  bool has_more = false;
  uint32_t partitions = 0;  // of the topic; 0: not looked at
  uint32_t delivery = 0;    // how often the group has got its first message; 0: there is no group

  [[nodiscard]] int64_t first_offset() const {
    return next_offset - static_cast<int64_t>(messages.size());
  }
};

struct Acknowledgement {
  std::string topic, group;
  ConsumerId consumer = 0;  // 0: whoever holds the message
  uint32_t partition = 0;
  int64_t upto = 0;  // inclusive
};

}  // namespace kalamdb::topics
