#include "catalog/table.h"

#include <cmath>

#include "base/json_text.h"
#include "catalog/index_key.h"
#include "types/convert.h"
#include "types/json_cell.h"

namespace kalamdb::catalog {
namespace {

std::string_view FunctionName(ColumnDefault::Function f) {
  switch (f) {
    case ColumnDefault::Function::kNow:
      return "NOW";
    case ColumnDefault::Function::kSnowflakeId:
      return "SNOWFLAKE_ID";
    case ColumnDefault::Function::kUuidV7:
      return "UUID_V7";
    case ColumnDefault::Function::kUlid:
      return "ULID";
    case ColumnDefault::Function::kCurrentUser:
      return "CURRENT_USER";
    case ColumnDefault::Function::kRandomUuid:
      return "GEN_RANDOM_UUID";
    case ColumnDefault::Function::kNextValue:
      return "NEXTVAL";
  }
  return "NOW";
}

// As a JSON value in its own right: numbers and booleans plain, the rest as text.
void AppendLiteralJson(std::string* out, const Datum& d) {
  if (d.null) {
    *out += "null";
  } else if (d.kind == TypeKind::kBoolean) {
    *out += d.b ? "true" : "false";
  } else if (IsFloating(d.kind)) {
    AppendJsonDouble(out, d.d);
  } else if (IsInteger(d.kind) || d.kind == TypeKind::kDecimal) {
    AppendText(out, d);
  } else {
    std::string text;
    AppendText(&text, d);
    AppendJsonString(out, text);
  }
}

void AppendDefaultJson(std::string* out, const ColumnDefault& value) {
  switch (value.kind) {
    case ColumnDefault::Kind::kNone:
      *out += R"("None")";
      return;
    case ColumnDefault::Kind::kLiteral:
      *out += R"({"Literal":)";
      AppendLiteralJson(out, value.literal.datum());
      *out += '}';
      return;
    case ColumnDefault::Kind::kFunction:
      *out += R"({"FunctionCall":{"name":")";
      *out += FunctionName(value.function);
      *out += R"(","args":[]}})";
      return;
  }
}

void AppendMember(std::string* out, std::string_view name, std::string_view text) {
  *out += fmt::format(R"(,"{}":)", name);
  AppendJsonString(out, text);
}

void AppendFlushPolicy(std::string* out, const TableOptions& o) {
  *out += R"(,"flush_policy":)";
  if (o.flush_rows != 0 && o.flush_interval_seconds != 0) {
    *out += fmt::format(R"({{"type":"combined","row_limit":{},"interval_seconds":{}}})",
                        o.flush_rows, o.flush_interval_seconds);
  } else if (o.flush_rows != 0) {
    *out += fmt::format(R"({{"type":"row_limit","row_limit":{}}})", o.flush_rows);
  } else if (o.flush_interval_seconds != 0) {
    *out += fmt::format(R"({{"type":"time_interval","interval_seconds":{}}})",
                        o.flush_interval_seconds);
  } else {
    *out += "null";
  }
}

}  // namespace

std::string_view OperationName(Operation operation) {
  constexpr std::string_view kNames[] = {"insert", "update", "delete"};
  return kNames[static_cast<size_t>(operation)];
}

std::string_view OperationTitle(Operation operation) {
  constexpr std::string_view kTitles[] = {"Insert", "Update", "Delete"};
  return kTitles[static_cast<size_t>(operation)];
}

std::string_view PayloadName(Payload payload) {
  constexpr std::string_view kNames[] = {"full", "key", "diff"};
  return kNames[static_cast<size_t>(payload)];
}

Status StoredExpr::CheckBound() const {
  if (failure.empty()) return {};
  return InvalidOperation(fmt::format(
      "Drop what this version cannot compute before you change the table or its rows. {}",
      failure));
}

Status IndexInfo::CheckBound() const {
  for (const StoredExpr& term : terms) KDB_RETURN_IF_ERROR(term.CheckBound());
  return condition.CheckBound();
}

Status TableInfo::CheckBound() const {
  for (const IndexInfo& index : indexes) KDB_RETURN_IF_ERROR(index.CheckBound());
  for (const RouteInfo& route : routes) KDB_RETURN_IF_ERROR(route.filter.CheckBound());
  return {};
}

size_t TableInfo::memory_bytes() const {
  const auto bytes_of = [](const StoredExpr& e) { return e.text.size() + expr::BytesOf(e.expr); };
  size_t bytes = sizeof *this + indexes.capacity() * sizeof(IndexInfo);
  bytes += sequences.capacity() * sizeof(ColumnSequence) + comment.size();
  for (const IndexInfo& index : indexes) {
    for (const StoredExpr& term : index.terms) bytes += sizeof term + bytes_of(term);
    bytes += bytes_of(index.condition);
  }
  for (const RouteInfo& route : routes) {
    bytes += sizeof route + route.topic.size() + bytes_of(route.filter);
  }
  for (const SchemaPtr& version : versions) bytes += version->memory_bytes();
  for (const CheckInfo& check : checks) bytes += sizeof check + 4 * check.text.size();
  for (const PolicyInfo& policy : policies) {
    bytes += sizeof policy + 4 * (policy.using_text.size() + policy.check_text.size());
  }
  return bytes;
}

size_t TableInfo::compiled_rule_bytes() const {
  constexpr size_t kBytesPerCharacter = 64;  // a node of 200 bytes for every three characters
  size_t characters = 0;
  for (const CheckInfo& check : checks) characters += check.text.size();
  for (const PolicyInfo& policy : policies) {
    characters += policy.using_text.size() + policy.check_text.size();
  }
  return characters * kBytesPerCharacter;
}

const IndexInfo* TableOutline::FindIndex(std::string_view lower_name) const {
  const auto found = std::find_if(indexes.begin(), indexes.end(),
                                  [&](const IndexInfo& i) { return i.name == lower_name; });
  return found == indexes.end() ? nullptr : &*found;
}

const ColumnSequence* TableOutline::SequenceOf(uint32_t column) const {
  const auto found = std::find_if(sequences.begin(), sequences.end(),
                                  [&](const ColumnSequence& s) { return s.column == column; });
  return found == sequences.end() ? nullptr : &*found;
}

Identity TableOutline::IdentityOf(uint32_t column) const {
  const ColumnSequence* const its = SequenceOf(column);
  return its == nullptr ? Identity::kNone : its->identity;
}

bool TableOutline::Uses(const SequenceInfo& sequence) const {
  return std::ranges::any_of(sequences,
                             [&](const ColumnSequence& its) { return its.IsCopyOf(sequence); });
}

bool TableOutline::BelongsToReference(const IndexInfo& index) const {
  return !index.unique && std::ranges::any_of(references, [&](const ReferenceInfo& r) {
    return r.name == index.name && r.entries == index.number;
  });
}

bool TableOutline::IsNeededByReference(const IndexInfo& index) const {
  const auto needs = [&](const ReferenceInfo& r) {
    return r.entries == index.number || (r.table == 0 && r.key == index.number);
  };
  const auto is_named = [&](const ReferrerInfo& r) {
    return index.unique && index.plain() &&
           std::is_permutation(r.columns.begin(), r.columns.end(), index.columns.begin(),
                               index.columns.end());
  };
  return std::any_of(references.begin(), references.end(), needs) ||
         std::any_of(referrers.begin(), referrers.end(), is_named);
}

std::vector<uint32_t> TableInfo::KeyColumns(uint32_t index_number) const {
  if (index_number == 0) return {schema->column(*schema->primary_key()).id};
  const auto found = std::find_if(indexes.begin(), indexes.end(), [&](const IndexInfo& index) {
    return index.number == index_number;
  });
  return found == indexes.end() ? std::vector<uint32_t>() : found->columns;
}

const IndexInfo* TableOutline::PrimaryIndex() const {
  const auto found =
      std::find_if(indexes.begin(), indexes.end(), [](const IndexInfo& i) { return i.primary; });
  return found == indexes.end() ? nullptr : &*found;
}

bool TableInfo::IsInPrimaryKey(const Column& column) const {
  if (column.primary_key) return !column.is_system();
  const IndexInfo* const key = PrimaryIndex();
  return key != nullptr && std::ranges::contains(key->columns, column.id);
}

std::string OptionsJson(const TableInfo& table) {
  const TableOptions& o = table.options;
  std::string out;
  switch (table.kind) {
    case TableKind::kUser:
      out = R"({"table_type":"USER")";
      AppendMember(&out, "storage_id", o.storage_id);
      out += fmt::format(R"(,"use_user_storage":{})", o.use_user_storage);
      AppendFlushPolicy(&out, o);
      AppendMember(&out, "compression", o.compression);
      break;
    case TableKind::kShared:
      out = R"({"table_type":"SHARED")";
      AppendMember(&out, "storage_id", o.storage_id);
      AppendMember(&out, "access_level", AccessLevelTitle(o.access_level));
      AppendFlushPolicy(&out, o);
      AppendMember(&out, "compression", o.compression);
      break;
    case TableKind::kStream:
      out = fmt::format(R"({{"table_type":"STREAM","ttl_seconds":{})", o.ttl_seconds);
      AppendMember(&out, "eviction_strategy", o.eviction_strategy);
      out += fmt::format(R"(,"max_stream_size_bytes":{})", o.max_stream_size_bytes);
      AppendMember(&out, "compression", o.compression);
      break;
    case TableKind::kSystem:
      out =
          R"({"table_type":"SYSTEM","read_only":true,"enable_cache":true,"cache_ttl_seconds":300,)"
          R"("localhost_only":false)";
      break;
  }
  out += '}';
  return out;
}

const IndexInfo* TableInfo::VectorIndexOf(std::string_view column) const {
  const std::optional<size_t> ordinal = schema->Find(column);
  for (const IndexInfo& index : indexes) {
    if (index.method != IndexMethod::kVector || !ordinal) continue;
    if (index.columns[0] == schema->column(*ordinal).id) return &index;
  }
  return nullptr;
}

std::string IndexesJson(const TableInfo& table) {
  std::string out = "[";
  for (const IndexInfo& index : table.indexes) {
    if (out.size() > 1) out += ',';
    out += R"({"name":)";
    AppendJsonString(&out, index.name);
    out += R"(,"columns":[)";
    for (const std::string& part : IndexParts(table, index)) {
      if (out.back() != '[') out += ',';
      AppendJsonString(&out, part);
    }
    out += fmt::format(R"(],"unique":{},"building":{})", index.unique, index.building);
    if (!index.condition.text.empty()) AppendMember(&out, "where", index.condition.text);
    if (index.method == IndexMethod::kText) AppendMember(&out, "using", "GIN");
    if (index.method == IndexMethod::kVector) {
      AppendMember(&out, "metric", NamesOf(index.metric).keyword);
    }
    out += '}';
  }
  return out + "]";
}

std::string_view CommandName(PolicyInfo::Command command) {
  switch (command) {
    case PolicyInfo::Command::kSelect:
      return "SELECT";
    case PolicyInfo::Command::kInsert:
      return "INSERT";
    case PolicyInfo::Command::kUpdate:
      return "UPDATE";
    case PolicyInfo::Command::kDelete:
      return "DELETE";
    case PolicyInfo::Command::kAll:
      break;
  }
  return "ALL";
}

std::string_view RoleNames(const PolicyInfo& policy) {
  if (policy.for_users) return policy.for_services ? "user, service" : "user";
  return "service";
}

std::string ColumnsJson(const TableInfo& table, const Schema& schema) {
  std::string out = "[";
  for (size_t i = 0; i < schema.size(); ++i) {
    const Column& c = schema.column(i);
    out += fmt::format(R"({}{{"column_id":{})", i == 0 ? "" : ",", c.id);
    AppendMember(&out, "column_name", c.name);
    if (c.comment.empty()) {
      out += R"(,"column_comment":null)";
    } else {
      AppendMember(&out, "column_comment", c.comment);
    }
    out += R"(,"data_type":)";
    AppendWireType(&out, c.type);
    out += R"(,"default_value":)";
    AppendDefaultJson(&out, c.default_value);
    out += fmt::format(
        R"(,"ordinal_position":{},"is_nullable":{},"is_primary_key":{},"is_partition_key":false}})",
        i + 1, c.nullable, table.IsInPrimaryKey(c));
  }
  out += ']';
  return out;
}

std::optional<std::string> DefaultText(const Column& column) {
  const ColumnDefault& value = column.default_value;
  switch (value.kind) {
    case ColumnDefault::Kind::kNone:
      return std::nullopt;
    case ColumnDefault::Kind::kFunction:
      if (value.counts()) {
        return fmt::format("nextval({}::regclass)", QuoteText(value.literal.datum().text()));
      }
      return fmt::format("{}()", FunctionName(value.function));
    case ColumnDefault::Kind::kLiteral:
      break;
  }
  const Datum& d = value.literal.datum();
  if (d.null) return "NULL";
  if (d.kind == TypeKind::kBoolean) return d.b ? "TRUE" : "FALSE";
  std::string text;
  AppendText(&text, d);
  // NaN, the infinities and -0 are no numbers to the parser.
  const bool odd = IsFloating(d.kind) && (!std::isfinite(d.d) || (d.d == 0 && std::signbit(d.d)));
  if (IsNumeric(d.kind) && !odd) return text;
  return QuoteText(text);
}

}  // namespace kalamdb::catalog
