// A message of a topic as it is stored. It names its own fields and types, so that it stays the
// same whatever becomes of its table. The commit thread only copies values; readers make the JSON.
//
//   byte      version: 1
//   varint    when it was published, Unix ms; never before the message in front of it
//   varint    position: the bytes of all earlier messages of its partition, deleted ones too
//   the body:
//   byte      operation (catalog::Operation)
//   byte      1: it has a key
//   texts     key, user, origin                  text: varint length, bytes
//   to the end, for each field: text name, value (types/datum_codec.h)
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/status.h"
#include "catalog/stored_row.h"

namespace kalamdb::shard {

// Views into bytes that somebody else owns.
struct TopicMessage {
  int64_t millis = 0;
  int64_t position = 0;
  catalog::Operation operation = catalog::Operation::kInsert;
  std::optional<std::string_view> key;  // nothing: the table has no primary key
  std::string_view user;                // who owns the row; empty: nobody
  std::string_view origin;              // of a dead letter: a JSON object; else empty
  std::string_view fields;

  static Result<TopicMessage> Parse(std::string_view stored);
  void AppendTo(std::string* stored) const;
  // The JSON object that consumers get.
  Status AppendPayload(std::string* json) const;
};

// Appends the text of the row's primary key. False: its table has none.
bool AppendMessageKey(const catalog::TableInfo& table, const catalog::StoredRow& row,
                      std::string* key);
// Values that would take the fields beyond this are left out, and `_omitted` names them. The JSON
// of a message can be eight times as long, and is made in one piece.
inline constexpr size_t kMaxFieldBytes = 1 << 20;
void AppendMessageFields(const catalog::TableInfo& table, const catalog::StoredRow& row,
                         catalog::Payload payload, int64_t commit_seq, std::string* fields);

}  // namespace kalamdb::shard
