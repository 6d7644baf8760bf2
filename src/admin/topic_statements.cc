#include "admin/topic_statements.h"

#include <fmt/format.h>

#include <algorithm>

#include "admin/handmade_columns.h"
#include "base/ascii.h"
#include "catalog/changes.h"
#include "ddl/table_access.h"
#include "topics/broker.h"
#include "topics/retention.h"

namespace kalamdb::admin {
namespace {

// A statement knows no token, so all logins of an account are one consumer.
topics::ConsumerId ConsumerOf(const Scope& scope) {
  return topics::ConsumerNamed("account " + scope.user);
}

// By name, because the catalog stores the numbers of its own values.
catalog::Operation OperationOf(const sql::ChangeTopicSource& s) {
  using Written = sql::ChangeTopicSource::Operation;
  if (s.operation == Written::kInsert) return catalog::Operation::kInsert;
  return s.operation == Written::kUpdate ? catalog::Operation::kUpdate
                                         : catalog::Operation::kDelete;
}

catalog::Payload PayloadOf(const sql::ChangeTopicSource& s) {
  using Written = sql::ChangeTopicSource::Payload;
  if (s.payload == Written::kFull) return catalog::Payload::kFull;
  return s.payload == Written::kKey ? catalog::Payload::kKey : catalog::Payload::kDiff;
}

topics::Start::Kind StartOf(const sql::Consume& s) {
  using Kind = topics::Start::Kind;
  if (s.from == sql::Consume::From::kLatest) return Kind::kLatest;
  return s.from == sql::Consume::From::kEarliest ? Kind::kEarliest : Kind::kOffset;
}

// The writer makes a message of a changed row for each of them.
constexpr size_t kMaxTopicsOfTable = 16;
constexpr int64_t kMaxRetentionSeconds = int64_t{100} * 365 * 24 * 3600;
constexpr int64_t kMaxDeliveries = 1'000'000;

Status ApplyOptions(const catalog::Catalog& catalog, const sql::TopicOptions& options,
                    catalog::TopicInfo* topic) {
  topic->retention_seconds = options.retention_seconds.value_or(topic->retention_seconds);
  topic->retention_max_bytes = options.retention_max_bytes.value_or(topic->retention_max_bytes);
  if (topic->retention_seconds > kMaxRetentionSeconds) {
    return InvalidOperation(
        "retention_seconds may be 100 years at most; NULL keeps messages for ever");
  }
  if (options.max_deliveries) {
    if (*options.max_deliveries > kMaxDeliveries) {
      return InvalidOperation(fmt::format("max_deliveries may be {} at most", kMaxDeliveries));
    }
    topic->max_deliveries = static_cast<uint32_t>(options.max_deliveries->value_or(0));
  }
  topic->dead_letter_topic = options.dead_letter_topic.value_or(topic->dead_letter_topic);
  if ((topic->max_deliveries == 0) != topic->dead_letter_topic.empty()) {
    return InvalidOperation("max_deliveries and dead_letter_topic are set together, or both NULL");
  }
  if (topic->dead_letter_topic.empty()) return {};
  if (topic->dead_letter_topic == topic->name) {
    return InvalidOperation("A topic cannot take its own dead letters");
  }
  return catalog.FindTopic(topic->dead_letter_topic).status();
}

Status CheckNoDeadLettersOf(const catalog::Catalog& catalog, const std::string& name) {
  return catalog.ForEachTopic([&](const catalog::TopicInfo& other) -> Result<bool> {
    if (other.dead_letter_topic != name) return true;
    return InvalidOperation(fmt::format(
        "Topic '{}' takes the dead letters of '{}': change or drop that first", name, other.name));
  });
}

// A topic's wire calls it invalid input; in a statement that runs it is an invalid operation.
Status InStatement(const Status& status) {
  return status.code() == ErrorCode::kInvalidInput ? InvalidOperation(status.message()) : status;
}

Status CheckGroupName(std::string_view group) {
  return InStatement(topics::CheckName("The name of a group", group));
}

Status CommitOffsets(const Deps& deps, const Scope& scope, shard::Command command) {
  if (command.empty()) return {};
  return ddl::CommitPaused(deps.executor, shard::SenderOf(scope.actor), std::move(command)).status;
}

}  // namespace

Result<Report> CreateTopic(const Deps& deps, const Scope& scope, const sql::CreateTopic& s) {
  KDB_RETURN_IF_ERROR(InStatement(topics::CheckName("The name of a topic", s.topic)));
  if (s.partitions > catalog::kMaxPartitions) {
    return InvalidOperation(fmt::format("A topic may have {} partitions", catalog::kMaxPartitions));
  }
  catalog::Catalog& catalog = *deps.sources.catalog;
  const std::lock_guard lock(catalog.ddl_lock());
  const std::string ns = s.topic.substr(0, s.topic.find('.'));
  KDB_ASSIGN_OR_RETURN(const auto found, catalog.FindNamespace(AsciiLower(ns)));
  if (!found)
    return NotFound(fmt::format("Namespace '{}' does not exist", ns), Reason::kUndefinedNamespace);
  if (const Result<catalog::TopicInfo> existing = catalog.FindTopic(s.topic); existing.ok()) {
    if (s.if_not_exists) return Report{fmt::format("Topic '{}' already exists (skipped)", s.topic)};
    return AlreadyExists(fmt::format("Topic '{}' already exists", s.topic));
  } else if (existing.code() != ErrorCode::kNotFound) {
    return existing.status();
  }
  catalog::TopicInfo topic;
  topic.name = s.topic;
  topic.partitions = static_cast<uint32_t>(s.partitions);
  topic.created_millis = topic.updated_millis = deps.clock->WallMillis();
  KDB_RETURN_IF_ERROR(ApplyOptions(catalog, s.options, &topic));
  KDB_ASSIGN_OR_RETURN(const catalog::MetaChange id, catalog::PrepareTableId(catalog, &topic.id));
  catalog::MetaChange change = catalog::PrepareTopic(topic);
  change.batch.Append(id.batch);
  KDB_RETURN_IF_ERROR(CommitAudited(deps, scope, std::move(change), "CREATE_TOPIC", s.topic));
  return Report{fmt::format("Created topic '{}' with {} partition(s)", s.topic, s.partitions)};
}

Result<Report> AlterTopic(const Deps& deps, const Scope& scope, const sql::AlterTopic& s) {
  const std::lock_guard lock(deps.sources.catalog->ddl_lock());
  KDB_ASSIGN_OR_RETURN(catalog::TopicInfo topic, deps.sources.catalog->FindTopic(s.topic));
  KDB_RETURN_IF_ERROR(ApplyOptions(*deps.sources.catalog, s.options, &topic));
  topic.updated_millis = deps.clock->WallMillis();
  KDB_RETURN_IF_ERROR(
      CommitAudited(deps, scope, catalog::PrepareTopic(topic), "ALTER_TOPIC", s.topic));
  deps.topic_retention->DueBy(topic.updated_millis);
  return Report{fmt::format("Altered topic '{}'", s.topic)};
}

Result<Report> ChangeTopicSource(const Deps& deps, const Scope& scope,
                                 const sql::ChangeTopicSource& s) {
  KDB_RETURN_IF_ERROR(
      ddl::CheckNamespace(scope, ddl::NamespaceOf(s.table, scope), s.table.table, "publish"));
  const std::lock_guard lock(deps.sources.catalog->ddl_lock());
  KDB_ASSIGN_OR_RETURN(catalog::TopicInfo topic, deps.sources.catalog->FindTopic(s.topic));
  KDB_ASSIGN_OR_RETURN(const catalog::TablePtr table, ddl::FindToAlter(deps, scope, s.table));
  const auto operation = OperationOf(s);
  const std::string source =
      fmt::format("{} ON {}", table->qualified(), catalog::OperationTitle(operation));
  catalog::TableInfo wanted = *table;
  const size_t found = std::erase_if(wanted.routes, [&](const catalog::RouteInfo& route) {
    return route.topic_id == topic.id && route.operation == operation;
  });
  if (s.removes && found == 0) {
    return NotFound(fmt::format("Route for {} does not exist in topic '{}'", source, s.topic));
  }
  if (!s.removes) {
    if (found != 0) {
      return AlreadyExists(
          fmt::format("Route for {} already exists in topic '{}'", source, s.topic));
    }
    if (table->kind == TableKind::kStream && operation != catalog::Operation::kInsert) {
      return InvalidOperation("A STREAM table publishes its inserts only");
    }
    wanted.routes.push_back(
        {topic.name, topic.id, topic.partitions, operation, PayloadOf(s), {s.filter, nullptr}});
    if (wanted.messages_per_row() > kMaxTopicsOfTable) {
      return InvalidOperation(
          fmt::format("One kind of change of a table may feed {} topics", kMaxTopicsOfTable));
    }
  }
  catalog::TablePtr changed;
  KDB_ASSIGN_OR_RETURN(
      catalog::MetaChange change,
      catalog::PrepareChangeRules(*deps.sources.catalog, table, std::move(wanted), &changed));
  topic.updated_millis = deps.clock->WallMillis();
  change.batch.Append(catalog::PrepareTopic(topic).batch);
  const std::string done = fmt::format("{} source {}", s.removes ? "Removed" : "Added", source);
  KDB_RETURN_IF_ERROR(CommitAudited(deps, scope, std::move(change), "ALTER_TOPIC", s.topic, done));
  return Report{fmt::format("{} {} topic '{}'", done, s.removes ? "from" : "to", s.topic)};
}

Result<Report> ClearTopic(const Deps& deps, const Scope& scope, const sql::ClearTopic& s) {
  catalog::Catalog& catalog = *deps.sources.catalog;
  const std::lock_guard lock(catalog.ddl_lock());
  Result<catalog::TopicInfo> topic = catalog.FindTopic(s.topic);
  if (s.if_exists && topic.code() == ErrorCode::kNotFound) {
    return Report{fmt::format("Topic '{}' does not exist (skipped)", s.topic)};
  }
  KDB_RETURN_IF_ERROR(topic.status());
  catalog::MetaChange change;
  if (s.drops) {
    KDB_RETURN_IF_ERROR(CheckNoDeadLettersOf(catalog, s.topic));
    KDB_ASSIGN_OR_RETURN(change, catalog::PrepareDropTopic(catalog, *topic));
  } else {
    catalog::TopicInfo cleared = *topic;
    cleared.cleared_millis = cleared.updated_millis = deps.clock->WallMillis();
    change = catalog::PrepareTopic(cleared);
  }
  KDB_ASSIGN_OR_RETURN(jobs::JobRequest cleanup,
                       topics::PrepareCleanup(*deps.sources.store, *topic, s.drops, &change));
  KDB_ASSIGN_OR_RETURN(const jobs::JobTicket job, deps.jobs->AddTo(&change, std::move(cleanup)));
  KDB_RETURN_IF_ERROR(CommitAudited(deps, scope, std::move(change),
                                    s.drops ? "DROP_TOPIC" : "CLEAR_TOPIC", s.topic));
  return Report{
      s.drops ? fmt::format("Dropped topic '{}' and scheduled cleanup job [{}]", s.topic, job.id())
              : fmt::format("Scheduled cleanup job [{}] for topic '{}'", job.id(), s.topic),
      {job.id()}};
}

Result<Report> ResetGroup(const Deps& deps, const Scope& scope, const sql::ResetGroup& s) {
  KDB_RETURN_IF_ERROR(CheckGroupName(s.group));
  Result<shard::TopicWrite> write =
      deps.topics->PrepareReset(s.topic, s.group, s.partition, s.next);
  KDB_RETURN_IF_ERROR(InStatement(write.status()));
  std::string done = fmt::format("Reset group '{}' in partition {} of topic '{}' to offset {}",
                                 s.group, s.partition, s.topic, s.next);
  shard::Command command;
  command.topics.push_back(write.Take());
  KDB_RETURN_IF_ERROR(
      ddl::SignChange(deps, scope, &command.meta.emplace(), "RESET_CONSUMER_GROUP", s.topic, done));
  KDB_RETURN_IF_ERROR(CommitOffsets(deps, scope, std::move(command)));
  return Report{done};
}

Result<Report> DropGroup(const Deps& deps, const Scope& scope, const sql::DropGroup& s) {
  KDB_RETURN_IF_ERROR(CheckGroupName(s.group));
  KDB_ASSIGN_OR_RETURN(const catalog::TopicInfo topic, deps.sources.catalog->FindTopic(s.topic));
  shard::Command command;
  for (uint32_t partition = 0; partition < topic.partitions; ++partition) {
    command.topics.push_back(
        {shard::TopicWrite::Op::kDropGroup, topic.name, topic.id, partition, s.group});
  }
  KDB_RETURN_IF_ERROR(ddl::SignChange(deps, scope, &command.meta.emplace(), "DROP_CONSUMER_GROUP",
                                      s.topic, s.group));
  KDB_RETURN_IF_ERROR(CommitOffsets(deps, scope, std::move(command)));
  return Report{fmt::format("Topic '{}' has no group '{}' any more", s.topic, s.group)};
}

std::vector<query::ResultColumn> ConsumeColumns() {
  constexpr HandmadeColumn kMessage[] = {{"topic_id", TypeKind::kText, true, true},
                                         {"partition_id", TypeKind::kInt, true, true},
                                         {"offset", TypeKind::kBigInt, true, true},
                                         {"key", TypeKind::kText},
                                         {"payload", TypeKind::kBytes, false, true},
                                         {"timestamp_ms", TypeKind::kBigInt, false, true},
                                         {"user_id", TypeKind::kText},
                                         {"op", TypeKind::kText, false, true}};
  return HandmadeColumns(kMessage);
}

Status Consume(const Deps& deps, const Scope& scope, const sql::Consume& s,
               query::ResultSink& rows) {
  if (!topics::MayConsume(scope.role)) {
    return PermissionDenied("Only service, dba, or system roles can consume from topics");
  }
  if (!s.group.empty()) {
    KDB_RETURN_IF_ERROR(CheckGroupName(s.group));
  }
  topics::Fetch fetch;
  fetch.topic = s.topic;
  fetch.group = s.group;
  fetch.consumer = ConsumerOf(scope);
  fetch.partition = s.partition;
  fetch.start = {StartOf(s), s.offset};
  fetch.limit = s.limit;
  fetch.ordered = s.ordered;
  const Result<topics::Batch> batch = deps.topics->ConsumeNow(fetch);
  KDB_RETURN_IF_ERROR(InStatement(batch.status()));
  KDB_RETURN_IF_ERROR(rows.Begin(ConsumeColumns()));
  std::string payload;
  int64_t offset = batch->first_offset();
  for (const std::string& stored : batch->messages) {
    KDB_ASSIGN_OR_RETURN(const shard::TopicMessage message, shard::TopicMessage::Parse(stored));
    payload.clear();
    KDB_RETURN_IF_ERROR(message.AppendPayload(&payload));
    const Datum no_text = Datum::Null(TypeKind::kText);
    const Datum cells[] = {Datum::Text(s.topic),
                           Datum::Int(TypeKind::kInt, batch->partition),
                           Datum::BigInt(offset++),
                           message.key ? Datum::Text(*message.key) : no_text,
                           Datum::Bytes(TypeKind::kBytes, payload),
                           Datum::BigInt(message.millis),
                           message.user.empty() ? no_text : Datum::Text(message.user),
                           Datum::Text(catalog::OperationName(message.operation))};
    KDB_RETURN_IF_ERROR(rows.Row(cells));
  }
  return {};
}

std::vector<query::ResultColumn> AckColumns() {
  constexpr HandmadeColumn kAcknowledged[] = {{"topic", TypeKind::kText, false, true},
                                              {"group_id", TypeKind::kText, false, true},
                                              {"partition", TypeKind::kInt, false, true},
                                              {"committed_offset", TypeKind::kBigInt, false, true}};
  return HandmadeColumns(kAcknowledged);
}

Status Ack(const Deps& deps, const Scope& scope, const sql::Ack& s, shard::Transaction* transaction,
           bool* submitted, query::ResultSink& rows) {
  if (!topics::MayConsume(scope.role)) {
    return PermissionDenied("Only service, dba, or system roles can acknowledge topic offsets");
  }
  KDB_RETURN_IF_ERROR(CheckGroupName(s.group));
  const topics::Acknowledgement ack{s.topic, s.group, ConsumerOf(scope), s.partition, s.upto};
  if (transaction != nullptr) {
    Result<shard::TopicWrite> write = deps.topics->PrepareAcknowledgeOnce(ack, s.first);
    KDB_RETURN_IF_ERROR(InStatement(write.status()));
    KDB_RETURN_IF_ERROR(transaction->Write(write.Take()));
  } else {
    if (s.first != s.upto)
      return InvalidOperation("FROM OFFSET is for an ACK within a transaction");
    Result<shard::Command> command = deps.topics->BeginAcknowledge(ack);
    KDB_RETURN_IF_ERROR(InStatement(command.status()));
    *submitted = true;
    KDB_RETURN_IF_ERROR(CommitOffsets(deps, scope, command.Take()));
  }
  KDB_RETURN_IF_ERROR(rows.Begin(AckColumns()));
  const Datum cells[] = {Datum::Text(s.topic), Datum::Text(s.group),
                         Datum::Int(TypeKind::kInt, s.partition), Datum::BigInt(s.upto)};
  return rows.Row(cells);
}

}  // namespace kalamdb::admin
