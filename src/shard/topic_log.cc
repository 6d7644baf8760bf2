#include "shard/topic_log.h"

#include "base/bytes.h"
#include "shard/topic_message.h"

namespace kalamdb::shard {
namespace {

constexpr uint8_t kMarkVersion = 1;
// Every deleted range slows all reads of the family down a little, until it is compacted.
constexpr int64_t kMostDeletedSingly = 256;

std::string TopicPrefix(TableId topic, char kind) { return storage::TablePrefix(topic) + kind; }

std::string MessageKey(PartitionId id, int64_t offset) {
  std::string key;
  TopicLog::AppendMessageKey(id, offset, &key);
  return key;
}

std::string FirstKey(PartitionId id) {
  std::string key = TopicPrefix(id.topic, 'F');
  AppendBigEndian32(&key, id.partition);
  return key;
}

int64_t OffsetOfKey(std::string_view message_key) {
  return static_cast<int64_t>(LoadBigEndian64(message_key.data() + message_key.size() - 8));
}

// The 'F' and the 'G' record are both two numbers.
std::string EncodeMark(int64_t first, int64_t second) {
  std::string value(1, static_cast<char>(kMarkVersion));
  AppendVarint(&value, static_cast<uint64_t>(first));
  AppendVarint(&value, static_cast<uint64_t>(second));
  return value;
}

Status DecodeMark(std::string_view value, int64_t* first, int64_t* second) {
  ByteReader in(value);
  const uint8_t version = in.Byte();
  *first = static_cast<int64_t>(in.Varint());
  *second = static_cast<int64_t>(in.Varint());
  return in.ok() && version == kMarkVersion ? Status() : Corruption("a topic's offset is damaged");
}

}  // namespace

std::string TopicLog::OffsetKey(PartitionId id, std::string_view group) {
  std::string key = TopicPrefix(id.topic, 'G');
  AppendEscaped(group, &key);
  AppendBigEndian32(&key, id.partition);
  return key;
}

Result<int64_t> TopicLog::DecodeOffset(std::string_view value) {
  GroupOffset offset;
  KDB_RETURN_IF_ERROR(DecodeMark(value, &offset.next, &offset.updated_millis));
  return offset.next;
}

void TopicLog::AppendMessageKey(PartitionId id, int64_t offset, std::string* key) {
  AppendBigEndian32(key, id.topic);
  key->push_back('M');
  AppendBigEndian32(key, id.partition);
  AppendBigEndian64(key, static_cast<uint64_t>(offset));
}

Result<Extent> TopicLog::ExtentOf(PartitionId id) const {
  const storage::SnapshotPtr snapshot = store_->GetSnapshot();
  Extent extent;
  std::string value;
  KDB_ASSIGN_OR_RETURN(const bool trimmed,
                       store_->Get(kTopicFamily, FirstKey(id), snapshot.get(), &value));
  if (trimmed) KDB_RETURN_IF_ERROR(DecodeMark(value, &extent.begin.offset, &extent.begin.position));
  extent.end = extent.begin;
  storage::Iterator it = store_->NewIterator(kTopicFamily, MessageKey(id, extent.begin.offset),
                                             MessageKey(id, INT64_MAX), snapshot.get());
  it.SeekToLast();
  KDB_RETURN_IF_ERROR(it.status());
  if (!it.Valid()) return extent;
  KDB_ASSIGN_OR_RETURN(const TopicMessage last, TopicMessage::Parse(it.value()));
  extent.end = {OffsetOfKey(it.key()) + 1, last.position + static_cast<int64_t>(it.value().size())};
  extent.last_millis = last.millis;
  return extent;
}

Result<std::vector<std::string>> TopicLog::Read(PartitionId id, int64_t begin, int64_t end,
                                                size_t max_bytes) const {
  std::vector<std::string> messages;
  storage::Iterator it =
      store_->NewIterator(kTopicFamily, MessageKey(id, begin), MessageKey(id, end), nullptr);
  it.SeekToFirst();
  if (it.Valid() && OffsetOfKey(it.key()) != begin) return messages;
  for (size_t bytes = 0; it.Valid(); it.Next()) {
    bytes += it.value().size();
    if (bytes > max_bytes && !messages.empty()) break;
    messages.emplace_back(it.value());
  }
  KDB_RETURN_IF_ERROR(it.status());
  return messages;
}

Result<std::optional<int64_t>> TopicLog::OffsetOf(PartitionId id, std::string_view group) const {
  std::string value;
  KDB_ASSIGN_OR_RETURN(const bool found,
                       store_->Get(kTopicFamily, OffsetKey(id, group), nullptr, &value));
  if (!found) return std::optional<int64_t>();
  KDB_ASSIGN_OR_RETURN(const int64_t next, DecodeOffset(value));
  return std::optional(next);
}

Result<bool> TopicLog::HasGroup(TableId topic, std::string_view group) const {
  storage::Iterator it = store_->NewIterator(kTopicFamily, OffsetKey({topic, 0}, group),
                                             OffsetKey({topic, UINT32_MAX}, group), nullptr);
  it.SeekToFirst();
  KDB_RETURN_IF_ERROR(it.status());
  return it.Valid();
}

Status TopicLog::ForEachOffset(TableId topic,
                               const std::function<bool(const GroupOffset&)>& visit) const {
  const std::string prefix = TopicPrefix(topic, 'G');
  storage::Iterator it =
      store_->NewIterator(kTopicFamily, prefix, storage::PrefixEnd(prefix), nullptr);
  for (it.SeekToFirst(); it.Valid(); it.Next()) {
    GroupOffset offset;
    std::string_view rest = it.key().substr(prefix.size());
    if (!ReadEscaped(&rest, &offset.group) || rest.size() != sizeof offset.partition) {
      return Corruption("the key of a consumer group is damaged");
    }
    offset.partition = LoadBigEndian32(rest.data());
    KDB_RETURN_IF_ERROR(DecodeMark(it.value(), &offset.next, &offset.updated_millis));
    if (!visit(offset)) break;
  }
  return it.status();
}

void TopicLog::PutOffset(TableId topic, const GroupOffset& offset, storage::WriteBatch* batch) {
  batch->Put(kTopicFamily, OffsetKey({topic, offset.partition}, offset.group),
             EncodeMark(offset.next, offset.updated_millis));
}

void TopicLog::DeleteOffset(PartitionId id, std::string_view group, storage::WriteBatch* batch) {
  batch->Delete(kTopicFamily, OffsetKey(id, group));
}

void TopicLog::DeleteMessages(PartitionId id, int64_t begin, LogPoint kept,
                              storage::WriteBatch* batch) {
  if (kept.offset <= begin) return;
  if (kept.offset - begin > kMostDeletedSingly) {
    batch->DeleteRange(kTopicFamily, MessageKey(id, begin), MessageKey(id, kept.offset));
  } else {
    for (int64_t i = begin; i < kept.offset; ++i) batch->Delete(kTopicFamily, MessageKey(id, i));
  }
  batch->Put(kTopicFamily, FirstKey(id), EncodeMark(kept.offset, kept.position));
}

storage::KeyRange TopicLog::RangeOf(TableId topic) {
  return {kTopicFamily, storage::TablePrefix(topic), storage::TablePrefix(topic + 1)};
}

}  // namespace kalamdb::shard
