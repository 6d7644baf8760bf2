// Statements about topics and their consumer groups.
#include <fmt/format.h>

#include <algorithm>

#include "base/ascii.h"
#include "sql/own_statements.h"

namespace kalamdb::sql {
namespace {

// Far beyond any real offset or limit, and far from overflow.
constexpr uint64_t kMaxTopicNumber = uint64_t{1} << 62;

std::string_view NextText(const TokenCursor& cursor) {
  return cursor.AtEnd() ? std::string_view() : cursor.Text(cursor.Peek());
}

std::optional<int64_t> TopicNumber(TokenCursor* cursor) {
  const std::optional<uint64_t> number = cursor->Unsigned();
  if (!number) return std::nullopt;
  return static_cast<int64_t>(std::min(*number, kMaxTopicNumber));
}

Result<std::string> TopicName(TokenCursor* cursor) {
  std::optional<std::string> name = cursor->BareOrQuoted();
  if (!name || name->empty()) return cursor->Expected("the name of a topic");
  return std::move(*name);
}

Result<std::string> GroupName(TokenCursor* cursor) {
  KDB_ASSIGN_OR_RETURN(std::string name, cursor->VerbatimName());
  if (name.empty()) return InvalidSql("The name of a consumer group cannot be empty");
  return name;
}

Status ParseGroupOnTopic(TokenCursor* cursor, std::string* group, std::string* topic) {
  KDB_ASSIGN_OR_RETURN(*group, GroupName(cursor));
  KDB_RETURN_IF_ERROR(cursor->Expect("ON"));
  KDB_ASSIGN_OR_RETURN(*topic, TopicName(cursor));
  return {};
}

Result<uint32_t> PartitionNumber(TokenCursor* cursor) {
  const std::optional<uint64_t> number = cursor->Unsigned();
  if (!number || *number > UINT32_MAX)
    return InvalidSql("PARTITION must be a non-negative integer");
  return static_cast<uint32_t>(*number);
}

Result<int64_t> OffsetNumber(TokenCursor* cursor, std::string_view must_be) {
  if (const std::optional<int64_t> offset = TopicNumber(cursor)) return *offset;
  return InvalidSql(
      fmt::format("Invalid offset '{}'. Must be {}", cursor->BareOrQuoted().value_or(""), must_be));
}

// (name = value, ...)
Status ParseTopicOptions(TokenCursor* cursor, TopicOptions* options) {
  KDB_RETURN_IF_ERROR(cursor->ExpectSymbol('('));
  SeenClauses seen;
  const auto option = [&]() -> Status {
    KDB_ASSIGN_OR_RETURN(const std::string name, cursor->Name("the name of an option"));
    KDB_RETURN_IF_ERROR(seen.Add(name));
    KDB_RETURN_IF_ERROR(cursor->ExpectSymbol('='));
    const bool null = cursor->Accept("NULL");
    if (name == "dead_letter_topic") {
      options->dead_letter_topic.emplace();
      if (null) return {};
      KDB_ASSIGN_OR_RETURN(options->dead_letter_topic, TopicName(cursor));
      return {};
    }
    auto* const limit = name == "retention_seconds"     ? &options->retention_seconds
                        : name == "retention_max_bytes" ? &options->retention_max_bytes
                        : name == "max_deliveries"      ? &options->max_deliveries
                                                        : nullptr;
    if (limit == nullptr) {
      return InvalidSql(fmt::format(
          "Unknown option '{}'. A topic has retention_seconds, retention_max_bytes, max_deliveries "
          "and dead_letter_topic",
          name));
    }
    limit->emplace(null ? std::nullopt : TopicNumber(cursor));
    if (!null && (*limit)->value_or(0) == 0) {
      return InvalidSql(fmt::format("{} must be a positive integer or NULL", name));
    }
    return {};
  };
  KDB_RETURN_IF_ERROR(cursor->List(option));
  return cursor->ExpectSymbol(')');
}

Status ParsePayload(TokenCursor* cursor, ChangeTopicSource* source) {
  using Payload = ChangeTopicSource::Payload;
  KDB_RETURN_IF_ERROR(cursor->ExpectSymbol('('));
  if (!cursor->Accept("PAYLOAD")) return InvalidSql("Expected 'payload' parameter in WITH clause");
  KDB_RETURN_IF_ERROR(cursor->ExpectSymbol('='));
  const std::string written = cursor->BareOrQuoted().value_or("");
  const std::string mode = AsciiLower(written);
  if (mode != "full" && mode != "key" && mode != "diff") {
    return InvalidSql(
        fmt::format("Invalid payload mode '{}'. Expected 'key', 'full', or 'diff'", written));
  }
  source->payload = mode == "full"  ? Payload::kFull
                    : mode == "key" ? Payload::kKey
                                    : Payload::kDiff;
  return cursor->ExpectSymbol(')');
}

// Behind SOURCE.
Result<StatementVariant> ParseSource(TokenCursor cursor, ChangeTopicSource source) {
  using Operation = ChangeTopicSource::Operation;
  KDB_ASSIGN_OR_RETURN(source.table, cursor.Table());
  KDB_RETURN_IF_ERROR(cursor.Expect("ON"));
  const std::string word =
      fmt::format("{}{}", NextText(cursor), cursor.IsSymbol(',', 1) ? "," : "");
  const std::string operation = AsciiLower(word);
  if (operation != "insert" && operation != "update" && operation != "delete") {
    return InvalidSql(
        fmt::format("Invalid operation '{}'. Expected INSERT, UPDATE, or DELETE", word));
  }
  source.operation = operation == "insert"   ? Operation::kInsert
                     : operation == "update" ? Operation::kUpdate
                                             : Operation::kDelete;
  cursor.Skip();
  if (!source.removes && cursor.Accept("WHERE")) {
    const size_t begin = cursor.position();
    while (!cursor.AtEnd() && !(cursor.Is("WITH") && cursor.IsSymbol('(', 1))) cursor.Skip();
    if (cursor.position() == begin) return cursor.Expected("a condition");
    KDB_ASSIGN_OR_RETURN(source.filter, cursor.StoredBetween(begin, cursor.position()));
  }
  if (!source.removes && cursor.Accept("WITH")) KDB_RETURN_IF_ERROR(ParsePayload(&cursor, &source));
  KDB_RETURN_IF_ERROR(cursor.ExpectEnd());
  return StatementVariant(std::move(source));
}

}  // namespace

Result<StatementVariant> ParseCreateTopic(TokenCursor cursor) {
  CreateTopic create;
  create.if_not_exists = cursor.AcceptAll({"IF", "NOT", "EXISTS"});
  KDB_ASSIGN_OR_RETURN(create.topic, TopicName(&cursor));
  const size_t dot = create.topic.find('.');
  if (dot == std::string::npos || dot == 0 || dot + 1 == create.topic.size()) {
    return InvalidSql("Topic name must be namespace-qualified: <namespace>.<topic>");
  }
  if (cursor.Is("TYPE")) return StatementVariant(Unsupported{"CREATE TOPIC ... TYPE"});
  if (cursor.Accept("PARTITIONS")) {
    create.partitions = cursor.Unsigned().value_or(0);
    if (create.partitions == 0) return InvalidSql("Partition count must be a positive integer");
  }
  if (cursor.Accept("WITH")) KDB_RETURN_IF_ERROR(ParseTopicOptions(&cursor, &create.options));
  KDB_RETURN_IF_ERROR(cursor.ExpectEnd());
  return StatementVariant(std::move(create));
}

Result<StatementVariant> ParseAlterTopic(TokenCursor cursor) {
  AlterTopic alter;
  KDB_ASSIGN_OR_RETURN(alter.topic, TopicName(&cursor));
  if (cursor.Is("SOURCE", 1) && (cursor.Is("ADD") || cursor.Is("REMOVE") || cursor.Is("DROP"))) {
    ChangeTopicSource source;
    source.topic = std::move(alter.topic);
    source.removes = !cursor.Is("ADD");
    cursor.Skip(2);
    return ParseSource(cursor, std::move(source));
  }
  if (cursor.AcceptAll({"CLEAR", "RETENTION"})) {
    alter.options.retention_seconds.emplace();
    alter.options.retention_max_bytes.emplace();
  } else if (cursor.AcceptAll({"SET", "RETENTION", "WITH"}) || cursor.Accept("SET")) {
    KDB_RETURN_IF_ERROR(ParseTopicOptions(&cursor, &alter.options));
  } else {
    return cursor.Expected("ADD SOURCE, REMOVE SOURCE, SET or CLEAR RETENTION");
  }
  KDB_RETURN_IF_ERROR(cursor.ExpectEnd());
  return StatementVariant(std::move(alter));
}

Result<StatementVariant> ParseClearTopic(TokenCursor cursor, bool drops) {
  ClearTopic empty;
  empty.drops = drops;
  empty.if_exists = cursor.AcceptAll({"IF", "EXISTS"});
  KDB_ASSIGN_OR_RETURN(empty.topic, TopicName(&cursor));
  KDB_RETURN_IF_ERROR(cursor.ExpectEnd());
  return StatementVariant(std::move(empty));
}

Result<StatementVariant> ParseConsume(TokenCursor cursor) {
  if (!cursor.Accept("FROM")) return InvalidSql("Expected CONSUME FROM");
  Consume consume;
  KDB_ASSIGN_OR_RETURN(consume.topic, TopicName(&cursor));
  for (SeenClauses seen; !cursor.AtEnd();) {
    KDB_RETURN_IF_ERROR(cursor.Is("START") ? seen.Add("from") : seen.AddNext(cursor));
    if (cursor.Accept("GROUP")) {
      KDB_ASSIGN_OR_RETURN(consume.group, GroupName(&cursor));
    } else if (cursor.AcceptAll({"PARTITION", "ANY"})) {
      consume.partition.reset();
    } else if (cursor.Accept("PARTITION")) {
      KDB_ASSIGN_OR_RETURN(consume.partition, PartitionNumber(&cursor));
    } else if (cursor.Accept("FROM") || cursor.Accept("START")) {
      consume.from = cursor.Accept("LATEST")     ? Consume::From::kLatest
                     : cursor.Accept("EARLIEST") ? Consume::From::kEarliest
                                                 : Consume::From::kOffset;
      if (consume.from != Consume::From::kOffset) continue;
      cursor.Accept("OFFSET");
      KDB_ASSIGN_OR_RETURN(consume.offset, OffsetNumber(&cursor, "a number"));
    } else if (cursor.Accept("LIMIT")) {
      const std::optional<int64_t> limit = TopicNumber(&cursor);
      if (!limit) return InvalidSql("LIMIT must be a positive integer");
      consume.limit = *limit;
    } else if (cursor.Accept("ORDERED")) {
      consume.ordered = true;
    } else {
      return cursor.Expected("GROUP, PARTITION, FROM, LIMIT or ORDERED");
    }
  }
  return StatementVariant(std::move(consume));
}

Result<StatementVariant> ParseAck(TokenCursor cursor) {
  constexpr std::string_view kMustBe = "a non-negative integer";
  Ack ack;
  KDB_ASSIGN_OR_RETURN(ack.topic, TopicName(&cursor));
  std::optional<int64_t> first, upto;
  for (SeenClauses seen; !cursor.AtEnd();) {
    KDB_RETURN_IF_ERROR(seen.AddNext(cursor));
    if (cursor.Accept("GROUP")) {
      KDB_ASSIGN_OR_RETURN(ack.group, GroupName(&cursor));
    } else if (cursor.Accept("PARTITION")) {
      KDB_ASSIGN_OR_RETURN(ack.partition, PartitionNumber(&cursor));
    } else if (cursor.AcceptAll({"FROM", "OFFSET"})) {
      KDB_ASSIGN_OR_RETURN(first, OffsetNumber(&cursor, kMustBe));
    } else if (cursor.AcceptAll({"UPTO", "OFFSET"})) {
      KDB_ASSIGN_OR_RETURN(upto, OffsetNumber(&cursor, kMustBe));
    } else {
      return cursor.Expected("GROUP, PARTITION, FROM OFFSET or UPTO OFFSET");
    }
  }
  if (ack.group.empty()) return InvalidSql("ACK requires GROUP clause");
  if (!upto) return InvalidSql("ACK requires UPTO OFFSET clause");
  ack.upto = *upto;
  ack.first = first.value_or(*upto);
  if (ack.first > ack.upto) return InvalidSql("FROM OFFSET lies behind UPTO OFFSET");
  return StatementVariant(std::move(ack));
}

Result<StatementVariant> ParseResetGroup(TokenCursor cursor) {
  ResetGroup reset;
  KDB_RETURN_IF_ERROR(ParseGroupOnTopic(&cursor, &reset.group, &reset.topic));
  if (cursor.Accept("PARTITION")) {
    KDB_ASSIGN_OR_RETURN(reset.partition, PartitionNumber(&cursor));
  }
  KDB_RETURN_IF_ERROR(cursor.Expect("TO"));
  KDB_ASSIGN_OR_RETURN(reset.next, OffsetNumber(&cursor, "a non-negative integer"));
  KDB_RETURN_IF_ERROR(cursor.ExpectEnd());
  return StatementVariant(std::move(reset));
}

Result<StatementVariant> ParseDropGroup(TokenCursor cursor) {
  DropGroup drop;
  KDB_RETURN_IF_ERROR(ParseGroupOnTopic(&cursor, &drop.group, &drop.topic));
  KDB_RETURN_IF_ERROR(cursor.ExpectEnd());
  return StatementVariant(std::move(drop));
}

}  // namespace kalamdb::sql
