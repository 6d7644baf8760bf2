// Where topics lie in the store. All keys are of Family::kSeqs and begin with the topic's id, 4
// bytes big-endian, so that one range holds a whole topic. Numbers in keys are big-endian.
//
//   id | 'M' | partition, 4 | offset, 8      -> message (topic_message.h)
//   id | 'F' | partition, 4                  -> byte version 1 | varint offset, position: of the
//                                               first message that was not deleted
//   id | 'G' | group, escaped | partition, 4 -> byte version 1 | varint first offset that the group
//                                               has not acknowledged | varint when, Unix ms
//
// The next offset of a partition is not stored: it follows its last message, or its 'F' record.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "catalog/topic.h"
#include "storage/hot_store.h"

namespace kalamdb::shard {

inline constexpr storage::Family kTopicFamily = storage::Family::kSeqs;

struct PartitionId {
  TableId topic = 0;
  uint32_t partition = 0;
  auto operator<=>(const PartitionId&) const = default;
};

// A place between two messages: the offset and the position of the one behind it.
struct LogPoint {
  int64_t offset = 0;
  int64_t position = 0;
};

// The messages that a partition holds.
struct Extent {
  LogPoint begin, end;
  int64_t last_millis = 0;  // of the newest; 0: there is none
};

struct GroupOffset {
  std::string group;
  uint32_t partition = 0;
  int64_t next = 0;
  int64_t updated_millis = 0;  // 0: the group only began there

  // CLEAR TOPIC leaves offsets in place, so that their groups miss nothing that comes later.
  // Clients see only those that were acknowledged since.
  [[nodiscard]] bool IsListed(const catalog::TopicInfo& topic) const {
    return updated_millis > topic.cleared_millis;
  }
};

// Reads topics as they are now. Thread-safe.
class TopicLog {
 public:
  explicit TopicLog(const storage::HotStore* store) : store_(store) {}

  Result<Extent> ExtentOf(PartitionId id) const;
  // Returns the stored messages from `begin` up to `end`, and stops early after `max_bytes`. The
  // result is empty if the message at `begin` was deleted.
  Result<std::vector<std::string>> Read(PartitionId id, int64_t begin, int64_t end,
                                        size_t max_bytes) const;
  // Nothing: the group has acknowledged nothing there.
  Result<std::optional<int64_t>> OffsetOf(PartitionId id, std::string_view group) const;
  // Whether the group has an offset in any partition.
  Result<bool> HasGroup(TableId topic, std::string_view group) const;
  // `visit` returns false to stop.
  Status ForEachOffset(TableId topic, const std::function<bool(const GroupOffset&)>& visit) const;

  static void AppendMessageKey(PartitionId id, int64_t offset, std::string* key);
  static std::string OffsetKey(PartitionId id, std::string_view group);
  // The first offset that the group has not acknowledged, from the value under OffsetKey.
  static Result<int64_t> DecodeOffset(std::string_view value);
  static void PutOffset(TableId topic, const GroupOffset& offset, storage::WriteBatch* batch);
  static void DeleteOffset(PartitionId id, std::string_view group, storage::WriteBatch* batch);
  // Deletes the messages from `begin`, the partition's first, up to `kept`.
  static void DeleteMessages(PartitionId id, int64_t begin, LogPoint kept,
                             storage::WriteBatch* batch);
  static storage::KeyRange RangeOf(TableId topic);

 private:
  const storage::HotStore* store_;
};

}  // namespace kalamdb::shard
