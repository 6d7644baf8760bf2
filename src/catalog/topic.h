// The definition of a topic. Its messages are in shard/topic_log.h; the routes that feed it belong
// to their tables (RouteInfo).
//
//   byte version 1 | varint id, partitions | varint retention in seconds, in bytes: plus one, or 0
//   | varint most deliveries | text dead letter topic | varint cleared, created, updated, ms
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/ids.h"
#include "base/status.h"

namespace kalamdb::catalog {

inline constexpr uint32_t kMaxPartitions = 256;
// The limit for the names of topics and of consumer groups.
inline constexpr size_t kMaxTopicNameBytes = 255;

struct TopicInfo {
  std::string name;  // as it was written: namespace.name
  TableId id = 0;    // no table and no other topic ever has it
  uint32_t partitions = 1;
  // Of each partition; nothing: no limit.
  std::optional<int64_t> retention_seconds = 7 * 24 * 3600;
  std::optional<int64_t> retention_max_bytes = int64_t{1} << 30;
  // A message that a group got this many times without acknowledging it moves to
  // `dead_letter_topic`. 0: it is delivered for ever.
  uint32_t max_deliveries = 0;
  std::string dead_letter_topic;
  int64_t cleared_millis = 0;  // of the last CLEAR TOPIC; 0: never
  int64_t created_millis = 0, updated_millis = 0;
};

std::string EncodeTopic(const TopicInfo& topic);
Result<TopicInfo> DecodeTopic(std::string_view name, std::string_view record);

// kNotFound, in the words that clients know.
Status NoSuchTopic(std::string_view name);

}  // namespace kalamdb::catalog
