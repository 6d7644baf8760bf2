#include "shard/topic_writer.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/bytes.h"
#include "catalog/index_key.h"
#include "catalog/meta_keys.h"
#include "shard/decision.h"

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

TopicWriter::Mark TopicWriter::BeginCommand() {
  has_commit_seq_ = false;
  changes_.clear();
  left_keys_.clear();
  return {appended_.size(), events_->size()};
}

Status TopicWriter::PlaceOf(const Change& change, const catalog::StoredRow& row,
                            std::string* place) const {
  place->clear();
  const catalog::IndexInfo* const index = change.table->PrimaryIndex();
  if (index == nullptr) {
    // An event is stored under its _seq, whether or not its table declares a key.
    const bool has_own_key =
        change.table->kind == TableKind::kStream && AppendMessageKey(*change.table, row, place);
    if (!has_own_key) place->assign(change.row_key);
    return {};
  }
  // In this form a key stays the same when its columns are renamed or widened.
  for (const uint32_t id : index->columns) {
    KDB_RETURN_IF_ERROR(
        catalog::AppendIndexValue(row.Column(*change.table->schema->FindById(id)), place));
  }
  return {};
}

Status TopicWriter::Note(const Change& change, std::string_view before) {
  const bool deletes = change.operation == catalog::Operation::kDelete;
  // A transaction may have changed the row before it deleted it. Filters and consumers know only
  // the values that were committed.
  bool leaves = deletes && !before.empty() &&
                before.substr(kRowHeaderBytes) != change.row.substr(kRowHeaderBytes);
  // Only a primary key that is an index can change.
  if (!deletes && !before.empty() && change.table->PrimaryIndex() != nullptr) {
    catalog::StoredRow old_row(*change.table), new_row(*change.table);
    KDB_RETURN_IF_ERROR(old_row.Set(before));
    KDB_RETURN_IF_ERROR(new_row.Set(change.row));
    KDB_RETURN_IF_ERROR(PlaceOf(change, old_row, &key_));
    KDB_RETURN_IF_ERROR(PlaceOf(change, new_row, &place_));
    leaves = key_ != place_;
  }
  if (leaves) {
    KDB_ASSIGN_OR_RETURN(const RowView now, RowView::Parse(change.row));
    auto& [left, tombstone] = left_keys_.emplace_back(change, before);
    left.operation = catalog::Operation::kDelete;
    PatchRowVersion(tombstone.data(), now.seq(), now.insert_seq(), true);
    if (deletes) return {};
  }
  changes_.push_back(change);
  return {};
}

Status TopicWriter::EndCommand(uint64_t added, uint64_t most) {
  const size_t before = bytes();
  // A stored row can always be deleted, if its message goes to one topic.
  constexpr uint64_t kLargestMessageBytes = 2 << 20;
  const bool deletes_one = left_keys_.empty() && changes_.size() == 1 &&
                           changes_[0].operation == catalog::Operation::kDelete;
  const auto publish = [&](const Change& change) -> Status {
    KDB_RETURN_IF_ERROR(Publish(change));
    if (deletes_one && bytes() - before <= kLargestMessageBytes) return {};
    return added + bytes() - before > most ? WritesTooMuch(most) : Status();
  };
  // These come first, because another row of the command may have taken such a key.
  for (auto& [left, tombstone] : left_keys_) {
    left.row = tombstone;
    KDB_RETURN_IF_ERROR(publish(left));
  }
  const auto frees_key = [](const Change& change) {
    return change.operation == catalog::Operation::kDelete &&
           change.table->PrimaryIndex() != nullptr;
  };
  for (const bool freeing : {true, false}) {
    for (const Change& change : changes_) {
      if (frees_key(change) == freeing) KDB_RETURN_IF_ERROR(publish(change));
    }
  }
  return {};
}

Status TopicWriter::Publish(const Change& change) {
  const catalog::TableInfo& table = *change.table;
  catalog::StoredRow values(table);
  KDB_RETURN_IF_ERROR(values.Set(change.row));
  catalog::RowTerms terms(values, "it takes too long to compute for this row");
  for (const catalog::RouteInfo& route : table.routes) {
    if (route.operation != change.operation) continue;
    const Result<bool> passes = terms.Holds(route.filter);
    if (!passes.ok()) {
      return InvalidOperation(
          fmt::format("The filter of topic '{}' fails on a row of {}: {}", route.topic,
                      table.qualified(),
                      MayWriteHiddenRows(table) ? "..." : passes.status().message()),
          passes.status().reason());
    }
    if (!*passes) continue;
    if (!std::exchange(has_commit_seq_, true)) {
      commit_seq_ = std::max(commit_seq_ + 1, values.view().seq());
    }
    TopicMessage message;
    message.operation = change.operation;
    message.user = change.owner;
    key_.clear();
    if (AppendMessageKey(table, values, &key_)) message.key = key_;
    fields_.clear();
    AppendMessageFields(table, values, route.payload, commit_seq_, &fields_);
    message.fields = fields_;
    KDB_RETURN_IF_ERROR(PlaceOf(change, values, &place_));
    const uint32_t partition = PartitionOf(place_, route.partitions);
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
  appended_.push_back({at, tail.end, messages_.bytes()});
  message.millis = tail.last_millis = std::max(tail.last_millis, clock_->WallMillis());
  message.position = tail.end.position;
  stored_key_.clear();
  TopicLog::AppendMessageKey(id, tail.end.offset, &stored_key_);
  stored_.clear();
  message.AppendTo(&stored_);
  messages_.Put(kTopicFamily, stored_key_, stored_);
  // Also for events of STREAM tables: an offset that a consumer has seen must never come again.
  record_->RequireSync();
  ++tail.end.offset;
  tail.end.position += static_cast<int64_t>(stored_.size());
  return {};
}

Status TopicWriter::Add(const TopicWrite& write) {
  // A change of the record has a batch of its own, so the store tells how it is now.
  std::string record;
  KDB_ASSIGN_OR_RETURN(const bool found, state_->Get(storage::Family::kMeta,
                                                     catalog::TopicKey(write.topic), &record));
  if (!found) return catalog::NoSuchTopic(write.topic);
  KDB_ASSIGN_OR_RETURN(const catalog::TopicInfo topic, catalog::DecodeTopic(write.topic, record));
  if (write.op == TopicWrite::Op::kAppend) {
    KDB_ASSIGN_OR_RETURN(const TopicMessage message, TopicMessage::Parse(write.message));
    const uint32_t partition = PartitionOf(message.key.value_or(message.origin), topic.partitions);
    return Append({topic.id, partition}, message);
  }
  return topic.id == write.topic_id ? MoveOffset(write) : catalog::NoSuchTopic(write.topic);
}

Result<std::optional<int64_t>> TopicWriter::OffsetOf(PartitionId id,
                                                     const std::string& group) const {
  const auto in_batch = std::find_if(events_->rbegin(), events_->rend(), [&](const TopicEvent& e) {
    return e.id == id && e.group == group;
  });
  if (in_batch != events_->rend()) {
    if (in_batch->kind == TopicEvent::Kind::kGroupDropped) return std::optional<int64_t>();
    return std::optional(in_batch->next);
  }
  std::string value;
  KDB_ASSIGN_OR_RETURN(const bool found,
                       state_->Get(kTopicFamily, TopicLog::OffsetKey(id, group), &value));
  if (!found) return std::optional<int64_t>();
  KDB_ASSIGN_OR_RETURN(const int64_t next, TopicLog::DecodeOffset(value));
  return std::optional(next);
}

Status TopicWriter::MoveOffset(const TopicWrite& write) {
  using Op = TopicWrite::Op;
  const PartitionId id{write.topic_id, write.partition};
  TopicEvent::Kind kind = TopicEvent::Kind::kAcknowledged;
  if (write.op == Op::kDropGroup) {
    kind = TopicEvent::Kind::kGroupDropped;
  } else if (write.op == Op::kReset) {
    kind = TopicEvent::Kind::kReset;
  } else {
    KDB_ASSIGN_OR_RETURN(const std::optional<int64_t> next, OffsetOf(id, write.group));
    if (write.op == Op::kAcknowledgeOnce && next > write.first) {
      return {ErrorCode::kConflict,
              fmt::format("group '{}' has acknowledged offset {} of '{}' already", write.group,
                          write.first, write.topic)};
    }
    if (next >= write.next) return {};
  }
  if (write.op == Op::kDropGroup) {
    TopicLog::DeleteOffset(id, write.group, &record_->writes());
  } else {
    const int64_t millis = write.op == Op::kBegin ? 0 : clock_->WallMillis();
    TopicLog::PutOffset(id.topic, {write.group, id.partition, write.next, millis},
                        &record_->writes());
  }
  record_->RequireSync();
  events_->push_back({kind, id, write.next, write.group});
  return {};
}

void TopicWriter::Rollback(const Mark& mark) {
  for (; appended_.size() > mark.appended; appended_.pop_back()) {
    appended_.back().tail->second.end = appended_.back().before;
    messages_.Rollback(appended_.back().write);
  }
  events_->resize(mark.events);
}

void TopicWriter::Finish() {
  // RocksDB inserts a key fastest behind the one before it. Messages between the keys of rows would
  // slow both down.
  std::ranges::sort(appended_, {},
                    [](const Appended& a) { return std::pair(a.tail->first, a.write); });
  for (const Appended& appended : appended_) {
    const storage::BatchedWrite message = messages_.At(appended.write);
    record_->writes().Put(message.family, message.key, message.value);
    auto& [id, tail] = *appended.tail;
    if (std::exchange(tail.told, tail.end.offset) == tail.end.offset) continue;
    events_->push_back({TopicEvent::Kind::kPublished, id, tail.end.offset, {}});
  }
}

void TopicWriter::Clear() {
  appended_.clear();
  messages_.Clear();
}

bool TopicWriter::HasManyTails() const { return tails_.size() > kMaxCachedTails; }

void TopicWriter::Shrink(size_t max_bytes) {
  if (max_bytes == 0) tails_.clear();
  messages_.ShrinkBuffer(max_bytes);
  decltype(left_keys_)().swap(left_keys_);
  if (changes_.capacity() * sizeof(Change) > max_bytes) std::vector<Change>().swap(changes_);
  if (appended_.capacity() * sizeof(Appended) > max_bytes) std::vector<Appended>().swap(appended_);
  for (std::string* buffer : {&key_, &place_, &fields_, &stored_key_, &stored_}) {
    if (buffer->capacity() > max_bytes) std::string().swap(*buffer);
  }
}

}  // namespace kalamdb::shard
