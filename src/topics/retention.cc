#include "topics/retention.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/json_text.h"
#include "jobs/parameters.h"
#include "jobs/reclaim.h"
#include "shard/topic_log.h"
#include "shard/topic_message.h"

namespace kalamdb::topics {
namespace {

constexpr std::string_view kTopicCleanup = "topic_cleanup";

struct Kept {
  shard::LogPoint first;
  int64_t millis = jobs::kNever;  // of the first message; kNever: none is kept
};

// Times and positions rise with the offsets, so a binary search finds the first message to keep.
Result<Kept> FindKept(const shard::TopicLog& log, const catalog::TopicInfo& topic,
                      shard::PartitionId id, const shard::Extent& extent, int64_t now) {
  Kept kept{extent.end};
  // Most often the first message stays, so it is the first to be looked at.
  for (int64_t low = extent.begin.offset, probe = low; low < kept.first.offset;
       probe = low + (kept.first.offset - low) / 2) {
    KDB_ASSIGN_OR_RETURN(const std::vector<std::string> read, log.Read(id, probe, probe + 1, 0));
    if (read.empty()) return Status(ErrorCode::kRetry, "the topic was cleared meanwhile");
    KDB_ASSIGN_OR_RETURN(const shard::TopicMessage message, shard::TopicMessage::Parse(read[0]));
    const bool too_old =
        topic.retention_seconds && (now - message.millis) / 1000 >= *topic.retention_seconds;
    const bool too_much = topic.retention_max_bytes &&
                          extent.end.position - message.position > *topic.retention_max_bytes;
    if (too_old || too_much) {
      low = probe + 1;
    } else {
      kept = {{probe, message.position}, message.millis};
    }
  }
  return kept;
}

struct Trimmed {
  int64_t messages = 0;
  uint64_t bytes = 0;
  int64_t next_due_millis = jobs::kNever;
};

Result<Trimmed> TrimTopic(const storage::HotStore& store, catalog::Catalog* catalog,
                          shard::CommandExecutor* executor, const catalog::TopicInfo& topic,
                          int64_t now) {
  const shard::TopicLog log(&store);
  Trimmed trimmed;
  catalog::MetaChange change;
  change.durable = false;
  for (uint32_t partition = 0; partition < topic.partitions; ++partition) {
    const shard::PartitionId id{topic.id, partition};
    KDB_ASSIGN_OR_RETURN(const shard::Extent extent, log.ExtentOf(id));
    KDB_ASSIGN_OR_RETURN(const Kept kept, FindKept(log, topic, id, extent, now));
    shard::TopicLog::DeleteMessages(id, extent.begin.offset, kept.first, &change.batch);
    trimmed.messages += kept.first.offset - extent.begin.offset;
    trimmed.bytes += static_cast<uint64_t>(kept.first.position - extent.begin.position);
    if (kept.millis == jobs::kNever || !topic.retention_seconds) continue;
    trimmed.next_due_millis =
        std::min(trimmed.next_due_millis, kept.millis + *topic.retention_seconds * 1000);
  }
  if (change.batch.empty()) return trimmed;
  // After a CLEAR these writes would move the beginning of a partition back.
  const std::lock_guard lock(catalog->ddl_lock());
  const Result<catalog::TopicInfo> current = catalog->FindTopic(topic.name);
  if (!current.ok() || catalog::EncodeTopic(*current) != catalog::EncodeTopic(topic)) {
    return Status(ErrorCode::kRetry, "the topic has changed meanwhile");
  }
  KDB_RETURN_IF_ERROR(executor->Execute(std::move(change)));
  return trimmed;
}

}  // namespace

jobs::RecurringType RetentionType(storage::HotStore* store, catalog::Catalog* catalog,
                                  shard::CommandExecutor* executor, const Clock* clock,
                                  int64_t check_millis) {
  jobs::RecurringType type;
  type.name = "topic_retention";
  type.prefix = "TR";
  type.parameters = "{}";
  type.round_millis = std::min(type.round_millis, check_millis);
  type.run = [=](jobs::JobContext& context) -> Result<jobs::RecurringOutcome> {
    const int64_t now = clock->WallMillis();
    jobs::RecurringOutcome outcome;
    int64_t messages = 0;
    std::map<TableId, uint64_t> bytes;
    KDB_RETURN_IF_ERROR(catalog->ForEachTopic([&](const catalog::TopicInfo& topic) -> Result<bool> {
      KDB_RETURN_IF_ERROR(context.stop.Check());
      if (!topic.retention_seconds && !topic.retention_max_bytes) return true;
      const Result<Trimmed> trimmed = TrimTopic(*store, catalog, executor, topic, now);
      const int64_t due = trimmed.ok() ? trimmed->next_due_millis : now;
      outcome.next_due_millis =
          std::min(outcome.next_due_millis, std::max(due, now + check_millis));
      if (!trimmed.ok()) {
        if (trimmed.code() != ErrorCode::kRetry) outcome.failed = trimmed.status();
      } else if (trimmed->messages != 0) {
        messages += trimmed->messages;
        bytes[topic.id] = trimmed->bytes;
      }
      return true;
    }));
    if (messages == 0) return outcome;
    outcome.message = fmt::format("Removed {} old messages", messages);
    KDB_RETURN_IF_ERROR(jobs::ReclaimTableSpace(store, bytes, context));
    return outcome;
  };
  return type;
}

Result<jobs::JobRequest> PrepareCleanup(const storage::HotStore& store,
                                        const catalog::TopicInfo& topic, bool dropped,
                                        catalog::MetaChange* change) {
  const shard::TopicLog log(&store);
  int64_t messages = 0, offsets = 0;
  for (uint32_t partition = 0; partition < topic.partitions; ++partition) {
    const shard::PartitionId id{topic.id, partition};
    KDB_ASSIGN_OR_RETURN(const shard::Extent extent, log.ExtentOf(id));
    messages += extent.end.offset - extent.begin.offset;
    if (!dropped)
      shard::TopicLog::DeleteMessages(id, extent.begin.offset, extent.end, &change->batch);
  }
  KDB_RETURN_IF_ERROR(log.ForEachOffset(topic.id, [&](const shard::GroupOffset& offset) {
    offsets += offset.IsListed(topic) ? 1 : 0;
    return true;
  }));
  if (dropped) {
    const storage::KeyRange all = shard::TopicLog::RangeOf(topic.id);
    change->batch.DeleteRange(all.family, all.begin, all.end);
  }
  jobs::JobRequest request;
  request.type = kTopicCleanup;
  request.parameters = jobs::Parameters()
                           .Text("topic_id", topic.name)
                           .Text("topic_name", topic.name)
                           .Text("operation", dropped ? "drop_topic" : "clear_topic")
                           .Number("id", topic.id)
                           .Number("offsets", offsets)
                           .Number("messages", messages)
                           .Finish();
  return request;
}

jobs::JobType TopicCleanupType(storage::HotStore* store) {
  jobs::JobType type;
  type.name = kTopicCleanup;
  type.prefix = "TC";
  type.run = [store](jobs::JobContext& context) -> Result<jobs::JobOutcome> {
    const std::string& parameters = context.parameters;
    KDB_ASSIGN_OR_RETURN(const std::string name, jobs::TextParameter(parameters, "topic_id"));
    KDB_ASSIGN_OR_RETURN(const std::string operation, jobs::TextParameter(parameters, "operation"));
    KDB_ASSIGN_OR_RETURN(const uint64_t id, jobs::NumberParameter(parameters, "id"));
    KDB_ASSIGN_OR_RETURN(const uint64_t offsets, jobs::NumberParameter(parameters, "offsets"));
    KDB_ASSIGN_OR_RETURN(const uint64_t messages, jobs::NumberParameter(parameters, "messages"));
    storage::ReclaimRequest request;
    request.ranges = {shard::TopicLog::RangeOf(static_cast<TableId>(id))};
    request.closed = operation == "drop_topic";
    KDB_ASSIGN_OR_RETURN(const auto bytes,
                         jobs::ReclaimWhenUnread(store, std::move(request), &context));
    if (!bytes) return jobs::AwaitReaders();
    return jobs::JobOutcome::Completed(fmt::format(
        "Cleaned up topic '{}' - {} consumer group offsets deleted, {} messages deleted, {} bytes "
        "freed",
        name, offsets, messages, *bytes));
  };
  return type;
}

}  // namespace kalamdb::topics
