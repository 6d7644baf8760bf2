#include "shard/topic_writer.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/bytes.h"
#include "catalog/index_key.h"
#include "catalog/meta_keys.h"

namespace kalamdb::shard {
namespace {

constexpr size_t kMaxCachedTails = 4096;

// Stored data depends on it: the messages of one key stay in one partition.
uint32_t PartitionOf(std::string_view key, uint32_t partitions) {
  if (partitions == 1) return 0;
  const uint64_t hash = Fnv1a64(key);
  return static_cast<uint32_t>((hash ^ hash >> 32) % partitions);
}

}  // namespace

Status TopicWriter::Publish(const catalog::TableInfo& table, std::string_view owner,
                            catalog::Operation operation, std::string_view row_key,
                            std::string_view row) {
  catalog::StoredRow values(table);
  KDB_RETURN_IF_ERROR(values.Set(row));
  catalog::RowTerms terms(values, "it takes too long to compute for this row");
  for (const catalog::RouteInfo& route : table.routes) {
    if (route.operation != operation) continue;
    const Result<bool> passes = terms.Holds(route.filter);
    if (!passes.ok()) {
      return InvalidOperation(fmt::format("The filter of topic '{}' fails on a row of {}: {}",
                                          route.topic, table.qualified(),
                                          passes.status().message()));
    }
    if (!*passes) continue;
    TopicMessage message;
    message.operation = operation;
    message.user = owner;
    key_.clear();
    if (AppendMessageKey(table, values, &key_)) message.key = key_;
    fields_.clear();
    AppendMessageFields(table, values, route.payload, &fields_);
    message.fields = fields_;
    const uint32_t partition = PartitionOf(message.key.value_or(row_key), route.partitions);
    KDB_RETURN_IF_ERROR(Append({route.topic_id, partition}, message));
  }
  return {};
}

Result<TopicWriter::Tails::iterator> TopicWriter::TailOf(PartitionId id) {
  if (const auto known = tails_.find(id); known != tails_.end()) return known;
  KDB_ASSIGN_OR_RETURN(const Extent extent, log_.ExtentOf(id));
  return tails_.emplace(id, Tail{extent.end, extent.last_millis, extent.end.offset}).first;
}

Status TopicWriter::Append(PartitionId id, TopicMessage message) {
  KDB_ASSIGN_OR_RETURN(const Tails::iterator at, TailOf(id));
  Tail& tail = at->second;
  appended_.push_back({at, tail.end});
  message.millis = tail.last_millis = std::max(tail.last_millis, clock_->WallMillis());
  message.position = tail.end.position;
  stored_key_.clear();
  TopicLog::AppendMessageKey(id, tail.end.offset, &stored_key_);
  stored_.clear();
  message.AppendTo(&stored_);
  record_->writes().Put(storage::Family::kSeqs, stored_key_, stored_);
  // Also for events of STREAM tables: an offset that a consumer has seen must never come again.
  record_->RequireSync();
  ++tail.end.offset;
  tail.end.position += static_cast<int64_t>(stored_.size());
  return {};
}

Status TopicWriter::Add(const TopicWrite& write) {
  // A change of the record has a batch of its own, so the store tells how it is now.
  std::string record;
  KDB_ASSIGN_OR_RETURN(
      const bool found,
      store_->Get(storage::Family::kMeta, catalog::TopicKey(write.topic), nullptr, &record));
  if (!found) return catalog::NoSuchTopic(write.topic);
  KDB_ASSIGN_OR_RETURN(const catalog::TopicInfo topic, catalog::DecodeTopic(write.topic, record));
  if (write.op == TopicWrite::Op::kAppend) {
    KDB_ASSIGN_OR_RETURN(const TopicMessage message, TopicMessage::Parse(write.message));
    const uint32_t partition = PartitionOf(message.key.value_or(message.origin), topic.partitions);
    return Append({topic.id, partition}, message);
  }
  return topic.id == write.topic_id ? MoveOffset(write) : catalog::NoSuchTopic(write.topic);
}

Status TopicWriter::MoveOffset(const TopicWrite& write) {
  const PartitionId id{write.topic_id, write.partition};
  const bool resets = write.op == TopicWrite::Op::kReset;
  if (!resets) {
    const auto in_batch = std::find_if(events_.rbegin(), events_.rend(), [&](const TopicEvent& e) {
      return e.id == id && e.group == write.group;
    });
    std::optional<int64_t> next;
    if (in_batch != events_.rend()) {
      next = in_batch->next;
    } else {
      KDB_ASSIGN_OR_RETURN(next, log_.OffsetOf(id, write.group));
    }
    if (write.op == TopicWrite::Op::kAcknowledgeOnce && next > write.first) {
      return {ErrorCode::kConflict,
              fmt::format("group '{}' has acknowledged offset {} of '{}' already", write.group,
                          write.first, write.topic)};
    }
    if (next >= write.next) return {};
  }
  TopicLog::PutOffset(id.topic, {write.group, id.partition, write.next, clock_->WallMillis()},
                      &record_->writes());
  record_->RequireSync();
  events_.push_back({resets ? TopicEvent::Kind::kReset : TopicEvent::Kind::kAcknowledged, id,
                     write.next, write.group});
  return {};
}

void TopicWriter::Rollback(const Mark& mark) {
  for (; appended_.size() > mark.appended; appended_.pop_back()) {
    appended_.back().tail->second.end = appended_.back().before;
  }
  events_.resize(mark.events);
}

void TopicWriter::Finish() {
  for (const Appended& appended : appended_) {
    auto& [id, tail] = *appended.tail;
    if (std::exchange(tail.told, tail.end.offset) == tail.end.offset) continue;
    events_.push_back({TopicEvent::Kind::kPublished, id, tail.end.offset, {}});
  }
}

void TopicWriter::Clear(bool applied) {
  appended_.clear();
  events_.clear();
  if (!applied || tails_.size() > kMaxCachedTails) tails_.clear();
}

void TopicWriter::Shrink(size_t max_bytes) {
  if (max_bytes == 0) tails_.clear();
  if (appended_.capacity() * sizeof(Appended) > max_bytes) std::vector<Appended>().swap(appended_);
  if (events_.capacity() * sizeof(TopicEvent) > max_bytes) std::vector<TopicEvent>().swap(events_);
  for (std::string* buffer : {&key_, &fields_, &stored_key_, &stored_}) {
    if (buffer->capacity() > max_bytes) std::string().swap(*buffer);
  }
}

}  // namespace kalamdb::shard
