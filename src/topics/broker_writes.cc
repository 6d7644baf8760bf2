// What the broker writes: where groups start, how far they have come, and dead letters.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/json_text.h"
#include "topics/broker.h"

namespace kalamdb::topics {
namespace {

shard::TopicWrite OffsetWrite(shard::TopicWrite::Op op, const catalog::TopicInfo& topic,
                              const std::string& group, uint32_t partition, int64_t next) {
  return {op, topic.name, topic.id, partition, group, 0, next, {}};
}

// What Broker::Open needs to bring one partition into memory, with the cursor of `group` if there
// is one.
Fetch FetchOfPartition(const std::string& topic, uint32_t partition,
                       const std::string& group = {}) {
  Fetch fetch;
  fetch.topic = topic;
  fetch.group = group;
  fetch.partition = partition;
  fetch.start.kind = Start::Kind::kEarliest;
  return fetch;
}

// Adds the group's progress, if the store does not have it yet.
void AddProgress(const catalog::TopicInfo& topic, const std::string& group, uint32_t partition,
                 const Cursor& cursor, shard::Command* command) {
  const int64_t next = cursor.claims.progress();
  if (next <= cursor.stored.value_or(0)) return;
  command->topics.push_back(
      OffsetWrite(shard::TopicWrite::Op::kAcknowledge, topic, group, partition, next));
}

}  // namespace

// Without a stored start, a group that has acknowledged nothing in a partition would begin there at
// a later "latest" after a restart, or with the next leader. An offset is not stored: one beyond the
// end would stop the group for good.
Status Broker::StoreStart(const Fetch& fetch) {
  if (fetch.group.empty() || fetch.start.kind == Start::Kind::kOffset) return {};
  shard::Command command;
  {
    std::unique_lock lock(mutex_);
    KDB_ASSIGN_OR_RETURN(Topic* const topic, Open(fetch, &lock));
    TopicState& state = topic->state;
    for (const uint32_t partition : state.PartitionsOf(fetch.partition)) {
      const Cursor& cursor = state.Use(fetch.group, partition, Now());
      if (cursor.stored || cursor.began_at_offset) continue;
      command.topics.push_back(OffsetWrite(shard::TopicWrite::Op::kBegin, state.info, fetch.group,
                                           partition, cursor.claims.floor()));
    }
  }
  if (command.empty()) return {};
  const Status stored = deps_.executor->Execute(std::move(command)).status;
  if (stored.ok()) return {};
  // The next fetch may name another start.
  const std::lock_guard lock(mutex_);
  if (Topic* const topic = Find(fetch.topic)) topic->state.ForgetUnstoredStarts(fetch);
  return stored;
}

void Broker::Acknowledge(const Acknowledgement& ack, std::function<void(const Status&)> done) {
  Result<shard::Command> command = BeginAcknowledge(ack);
  if (!command.ok() || command->empty()) return done(command.status());
  command->done = [done = std::move(done)](const shard::CommandOutcome& outcome) {
    done(outcome.status);
  };
  deps_.executor->Submit(command.Take());
}

Result<shard::Command> Broker::BeginAcknowledge(const Acknowledgement& ack) {
  // Messages that are not there yet are not acknowledged in advance.
  const auto last_of = [&](const Topic& topic) {
    return std::min(ack.upto, topic.state.SpanOf(ack.partition).end - 1);
  };
  shard::Command command;
  std::unique_lock lock(mutex_);
  // First without the group, whose start an acknowledgement of nothing must not fix.
  KDB_ASSIGN_OR_RETURN(Topic * topic, Open(FetchOfPartition(ack.topic, ack.partition), &lock));
  if (last_of(*topic) < 0) return command;
  KDB_ASSIGN_OR_RETURN(topic, Open(FetchOfPartition(ack.topic, ack.partition, ack.group), &lock));
  const int64_t upto = last_of(*topic);
  if (upto < 0) return command;  // another topic has the name now
  Cursor& cursor = topic->state.Use(ack.group, ack.partition, Now());
  const size_t ranges = cursor.claims.ranges();
  cursor.claims.Acknowledge(upto, ack.consumer);
  if (ack.upto > upto) cursor.claims.SkipTo(upto + 1);  // that offset was never given
  if (cursor.claims.ranges() < ranges) Wake(topic);
  AddProgress(topic->state.info, ack.group, ack.partition, cursor, &command);
  return command;
}

Result<shard::TopicWrite> Broker::PrepareAcknowledgeOnce(const Acknowledgement& ack,
                                                         int64_t first) {
  std::unique_lock lock(mutex_);
  KDB_ASSIGN_OR_RETURN(Topic* const topic, Open(FetchOfPartition(ack.topic, ack.partition), &lock));
  if (ack.upto >= topic->state.SpanOf(ack.partition).end) {
    return Status(ErrorCode::kInvalidInput,
                  fmt::format("Topic '{}' has no message at offset {} yet", ack.topic, ack.upto));
  }
  int64_t next = ack.upto + 1;
  if (const Cursor* const cursor = topic->state.Find(ack.group, ack.partition)) {
    Claims after = cursor->claims;
    after.Acknowledge(ack.upto, 0);
    if (after.floor() < next) {
      return Status(ErrorCode::kConflict,
                    fmt::format("another consumer of group '{}' has not acknowledged offset {}; "
                                "retry, or fetch in order",
                                ack.group, after.floor()));
    }
    next = after.progress();  // later messages may be acknowledged already
  }
  shard::TopicWrite write = OffsetWrite(shard::TopicWrite::Op::kAcknowledgeOnce, topic->state.info,
                                        ack.group, ack.partition, next);
  write.first = first;
  return write;
}

Result<shard::TopicWrite> Broker::PrepareReset(const std::string& name, const std::string& group,
                                               uint32_t partition, int64_t next) {
  std::unique_lock lock(mutex_);
  KDB_ASSIGN_OR_RETURN(Topic* const topic, Open(FetchOfPartition(name, partition), &lock));
  const TopicState::Span span = topic->state.SpanOf(partition);
  if (next > span.end) {
    return Status(ErrorCode::kInvalidInput,
                  fmt::format("Partition {} of '{}' ends at offset {}", partition, name, span.end));
  }
  return OffsetWrite(shard::TopicWrite::Op::kReset, topic->state.info, group, partition, next);
}

Status Broker::MoveToDeadLetters(const catalog::TopicInfo& topic, const Fetch& fetch,
                                 uint32_t partition, int64_t offset, std::string_view stored) {
  KDB_ASSIGN_OR_RETURN(shard::TopicMessage message, shard::TopicMessage::Parse(stored));
  std::string origin = R"({"topic_id":)";
  AppendJsonString(&origin, topic.name);
  origin += R"(,"group_id":)";
  AppendJsonString(&origin, fetch.group);
  origin += fmt::format(R"(,"partition_id":{},"offset":{}}})", partition, offset);
  message.origin = origin;
  shard::Command move;
  shard::TopicWrite& letter = move.topics.emplace_back();
  letter.op = shard::TopicWrite::Op::kAppend;
  letter.topic = topic.dead_letter_topic;
  message.AppendTo(&letter.message);
  KDB_RETURN_IF_ERROR(deps_.executor->Execute(std::move(move)).status);

  // A crash between the two commits lets the message begin its deliveries again.
  shard::Command progress;
  {
    const std::lock_guard lock(mutex_);
    Topic* const open = Find(topic.name);
    Cursor* const cursor = open == nullptr || open->state.info.id != topic.id
                               ? nullptr
                               : open->state.Find(fetch.group, partition);
    if (cursor == nullptr) return {};
    cursor->claims.Remove(offset);
    AddProgress(topic, fetch.group, partition, *cursor, &progress);
    Wake(open);
  }
  return progress.empty() ? Status() : deps_.executor->Execute(std::move(progress)).status;
}

}  // namespace kalamdb::topics
