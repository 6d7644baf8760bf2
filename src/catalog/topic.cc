#include "catalog/topic.h"

#include <fmt/format.h>

#include "base/bytes.h"

namespace kalamdb::catalog {
namespace {

constexpr uint8_t kTopicRecordVersion = 1;

}  // namespace

std::string EncodeTopic(const TopicInfo& topic) {
  std::string out(1, static_cast<char>(kTopicRecordVersion));
  AppendVarint(&out, topic.id);
  AppendVarint(&out, topic.partitions);
  for (const auto& limit : {topic.retention_seconds, topic.retention_max_bytes}) {
    AppendVarint(&out, limit ? static_cast<uint64_t>(*limit) + 1 : 0);
  }
  AppendVarint(&out, topic.max_deliveries);
  AppendLengthPrefixed(&out, topic.dead_letter_topic);
  AppendVarint(&out, static_cast<uint64_t>(topic.cleared_millis));
  AppendVarint(&out, static_cast<uint64_t>(topic.created_millis));
  AppendVarint(&out, static_cast<uint64_t>(topic.updated_millis));
  return out;
}

Result<TopicInfo> DecodeTopic(std::string_view name, std::string_view record) {
  ByteReader in(record);
  const uint8_t version = in.Byte();
  TopicInfo topic;
  topic.name = name;
  topic.id = static_cast<TableId>(in.Varint());
  topic.partitions = static_cast<uint32_t>(in.Varint());
  for (std::optional<int64_t>* limit : {&topic.retention_seconds, &topic.retention_max_bytes}) {
    const uint64_t stored = in.Varint();
    *limit = stored == 0 ? std::nullopt : std::optional(static_cast<int64_t>(stored - 1));
  }
  topic.max_deliveries = static_cast<uint32_t>(in.Varint());
  topic.dead_letter_topic = in.LengthPrefixed();
  topic.cleared_millis = static_cast<int64_t>(in.Varint());
  topic.created_millis = static_cast<int64_t>(in.Varint());
  topic.updated_millis = static_cast<int64_t>(in.Varint());
  if (version != kTopicRecordVersion || !in.ok() || !in.empty() || topic.partitions == 0 ||
      topic.partitions > kMaxPartitions) {
    return Corruption(fmt::format("the record of topic '{}' is damaged", name));
  }
  return topic;
}

Status NoSuchTopic(std::string_view name) {
  return NotFound(fmt::format("Topic '{}' does not exist", name));
}

}  // namespace kalamdb::catalog
