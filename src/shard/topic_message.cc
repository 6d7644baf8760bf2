#include "shard/topic_message.h"

#include <algorithm>

#include "base/bytes.h"
#include "base/json_text.h"
#include "types/datum_codec.h"
#include "types/json_cell.h"

namespace kalamdb::shard {
namespace {

constexpr uint8_t kMessageVersion = 1;
constexpr size_t kUuidBytes = 16;

Status DamagedMessage() { return Corruption("a message of a topic is damaged"); }

void AppendField(std::string* fields, std::string_view name, const Datum& value) {
  AppendLengthPrefixed(fields, name);
  AppendDatum(fields, value);
}

// The value as a cell shows it, without the quotes of a string.
void AppendKeyText(std::string* key, const Datum& value) {
  if (value.kind == TypeKind::kText) {
    key->append(value.text());
    return;
  }
  const size_t begin = key->size();
  AppendCell(key, value);
  if ((*key)[begin] != '"') return;
  key->pop_back();
  key->erase(begin, 1);
}

}  // namespace

Result<TopicMessage> TopicMessage::Parse(std::string_view stored) {
  ByteReader in(stored);
  const uint8_t version = in.Byte();
  TopicMessage message;
  message.millis = static_cast<int64_t>(in.Varint());
  message.position = static_cast<int64_t>(in.Varint());
  message.operation = static_cast<catalog::Operation>(in.Byte());
  const bool has_key = in.Byte() != 0;
  if (const std::string_view key = in.LengthPrefixed(); has_key) message.key = key;
  message.user = in.LengthPrefixed();
  message.origin = in.LengthPrefixed();
  message.fields = in.rest();
  if (!in.ok() || version != kMessageVersion || message.operation > catalog::Operation::kDelete) {
    return DamagedMessage();
  }
  return message;
}

void TopicMessage::AppendTo(std::string* stored) const {
  stored->push_back(static_cast<char>(kMessageVersion));
  AppendVarint(stored, static_cast<uint64_t>(millis));
  AppendVarint(stored, static_cast<uint64_t>(position));
  stored->push_back(static_cast<char>(operation));
  stored->push_back(key ? 1 : 0);
  for (const std::string_view text : {key.value_or(""), user, origin}) {
    AppendLengthPrefixed(stored, text);
  }
  stored->append(fields);
}

Status TopicMessage::AppendPayload(std::string* json) const {
  json->push_back('{');
  for (ByteReader in(fields); !in.empty();) {
    const std::string_view name = in.LengthPrefixed();
    const Datum value = ReadDatum(&in);
    if (!in.ok() ||
        (value.kind == TypeKind::kUuid && !value.null && value.text().size() != kUuidBytes)) {
      return DamagedMessage();
    }
    AppendJsonString(json, name);
    json->push_back(':');
    AppendCell(json, value);
    if (!in.empty()) json->push_back(',');
  }
  if (!origin.empty())
    json->append(fields.empty() ? "" : ",").append("\"_origin\":").append(origin);
  json->push_back('}');
  return {};
}

bool AppendMessageKey(const catalog::TableInfo& table, const catalog::StoredRow& row,
                      std::string* key) {
  const Schema& schema = *table.schema;
  const catalog::IndexInfo* const index = table.PrimaryIndex();
  if (index == nullptr) {
    const std::optional<size_t> ordinal = schema.primary_key();
    if (!ordinal || schema.column(*ordinal).is_system()) return false;
    AppendKeyText(key, row.Column(*ordinal));
    return true;
  }
  std::vector<size_t> ordinals;
  for (const uint32_t id : index->columns) ordinals.push_back(*schema.FindById(id));
  if (ordinals.size() == 1) {
    AppendKeyText(key, row.Column(ordinals[0]));
    return true;
  }
  std::ranges::sort(ordinals, {},
                    [&](size_t i) { return std::string_view(schema.column(i).name); });
  for (const size_t ordinal : ordinals) {
    key->push_back(ordinal == ordinals[0] ? '{' : ',');
    AppendJsonString(key, schema.column(ordinal).name);
    key->push_back(':');
    AppendCell(key, row.Column(ordinal));
  }
  key->push_back('}');
  return true;
}

void AppendMessageFields(const catalog::TableInfo& table, const catalog::StoredRow& row,
                         catalog::Payload payload, int64_t commit_seq, std::string* fields) {
  const Schema& schema = *table.schema;
  const bool whole = payload != catalog::Payload::kKey;
  const bool has_primary_index = table.PrimaryIndex() != nullptr;
  std::string omitted;
  for (size_t i = 0; i < schema.size(); ++i) {
    const Column& column = schema.column(i);
    // The id of a row stands in for the primary key where there is none.
    const bool wanted =
        column.name == kRowIdColumn ? !has_primary_index : whole || table.IsInPrimaryKey(column);
    if (!wanted) continue;
    const Datum value = row.Column(i);
    if (value.has_bytes() && fields->size() + value.text().size() > kMaxFieldBytes &&
        !table.IsInPrimaryKey(column)) {
      omitted.push_back(omitted.empty() ? '[' : ',');
      AppendJsonString(&omitted, column.name);
    } else {
      AppendField(fields, column.name, value);
    }
  }
  if (!omitted.empty())
    AppendField(fields, "_omitted", Datum::Bytes(TypeKind::kList, omitted + ']'));
  if (!whole) return;
  if (table.kind != TableKind::kStream) {
    AppendField(fields, "_commit_seq", Datum::BigInt(commit_seq));
  }
  AppendField(fields, "_table", Datum::Text(table.qualified()));
}

}  // namespace kalamdb::shard
