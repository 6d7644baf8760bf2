#include "live_protocol/server_messages.h"

#include <fmt/format.h>

#include <algorithm>

namespace kalamdb::live {

namespace {

// Room for what surrounds the rows of a message, so that a long row is copied only once.
constexpr size_t kEnvelopeBytes = 256;

template <class Writer>
void WriteBatchControl(Writer& writer, const BatchControl& control) {
  writer.Key("batch_control");
  writer.BeginMap(4);
  writer.Key("batch_num");
  writer.Integer(control.batch_num);
  writer.Key("has_more");
  writer.Bool(control.has_more);
  writer.Key("status");
  writer.Text(!control.has_more ? "ready" : control.batch_num == 0 ? "loading" : "loading_batch");
  writer.Key("last_seq_id");
  if (control.last_seq) {
    writer.Integer(*control.last_seq);
  } else {
    writer.Null();
  }
  writer.EndMap();
}

template <class Writer>
void WriteType(Writer& writer, const DataType& type) {
  switch (type.kind) {
    case TypeKind::kEmbedding:
      writer.BeginMap(1);
      writer.Key("Embedding");
      writer.Integer(type.dimension);
      writer.EndMap();
      return;
    case TypeKind::kDecimal:
      writer.BeginMap(1);
      writer.Key("Decimal");
      writer.BeginMap(2);
      writer.Key("precision");
      writer.Integer(type.precision);
      writer.Key("scale");
      writer.Integer(type.scale);
      writer.EndMap();
      writer.EndMap();
      return;
    default:
      writer.Text(WireTypeName(type.kind));
  }
}

template <class Writer>
void WriteColumn(Writer& writer, size_t index, const ShownColumn& column) {
  const size_t flags = column.key + column.not_null + column.unique;
  writer.BeginMap(flags == 0 ? 3 : 4);
  writer.Key("name");
  writer.Text(column.name);
  writer.Key("data_type");
  WriteType(writer, column.type);
  writer.Key("index");
  writer.Integer(static_cast<int64_t>(index));
  if (flags != 0) {
    writer.Key("flags");
    writer.BeginArray(flags);
    if (column.key) writer.Text("pk");
    if (column.not_null) writer.Text("nn");
    if (column.unique) writer.Text("uq");
    writer.EndArray();
  }
  writer.EndMap();
}

template <class Writer>
void WriteSchema(Writer& writer, std::span<const ShownColumn> columns) {
  writer.Key("schema");
  writer.BeginArray(columns.size());
  for (size_t i = 0; i < columns.size(); ++i) WriteColumn(writer, i, columns[i]);
  writer.EndArray();
}

std::string_view NameOf(ChangeType type) {
  return type == ChangeType::kInsert ? "insert" : type == ChangeType::kUpdate ? "update" : "delete";
}

}  // namespace

std::string AuthSuccess(std::string_view user, std::string_view role, Encoding encoding) {
  std::string out = R"({"type":"auth_success","user":)";
  AppendJsonString(&out, user);
  fmt::format_to(std::back_inserter(out),
                 R"(,"role":"{}","protocol":{{"serialization":"{}","compression":"{}"}}}})", role,
                 encoding.serialization == Serialization::kMsgpack ? "msgpack" : "json",
                 encoding.gzip ? "gzip" : "none");
  return out;
}

std::string AuthError(std::string_view message) {
  std::string out = R"({"type":"auth_error","message":)";
  AppendJsonString(&out, message);
  out.push_back('}');
  return out;
}

std::string ErrorMessage(std::string_view subscription_id, std::string_view code,
                         std::string_view message) {
  std::string out = R"({"type":"error","subscription_id":)";
  AppendJsonString(&out, subscription_id);
  fmt::format_to(std::back_inserter(out), R"(,"code":"{}","message":)", code);
  AppendJsonString(&out, message);
  out.push_back('}');
  return out;
}

std::string AckMessage(Serialization serialization, std::string_view subscription_id,
                       const BatchControl& control, std::span<const ShownColumn> columns,
                       bool replaces) {
  std::string out;
  WriteWith(serialization, &out, [&](auto writer) {
    writer.BeginMap(replaces ? 6 : 5);
    writer.Key("type");
    writer.Text("subscription_ack");
    writer.Key("subscription_id");
    writer.Text(subscription_id);
    writer.Key("total_rows");
    writer.Integer(0);
    WriteBatchControl(writer, control);
    if (replaces) {
      writer.Key("replaces");
      writer.Bool(true);
    }
    WriteSchema(writer, columns);
    writer.EndMap();
  });
  return out;
}

std::string ColumnsMessage(Serialization serialization, std::string_view subscription_id,
                           std::span<const ShownColumn> columns) {
  std::string out;
  WriteWith(serialization, &out, [&](auto writer) {
    writer.BeginMap(3);
    writer.Key("type");
    writer.Text("schema_change");
    writer.Key("subscription_id");
    writer.Text(subscription_id);
    WriteSchema(writer, columns);
    writer.EndMap();
  });
  return out;
}

std::string BatchMessage(Serialization serialization, std::string_view subscription_id,
                         std::span<const PageRow> rows, const BatchControl& control) {
  size_t bytes = kEnvelopeBytes + subscription_id.size();
  for (const PageRow& row : rows) bytes += row.is_delete ? 0 : row.encoded.size() + 1;
  std::string out;
  out.reserve(bytes);
  WriteWith(serialization, &out, [&](auto writer) {
    writer.BeginMap(4);
    writer.Key("type");
    writer.Text("initial_data_batch");
    writer.Key("subscription_id");
    writer.Text(subscription_id);
    writer.Key("rows");
    writer.BeginArray(static_cast<size_t>(
        std::ranges::count_if(rows, [](const PageRow& row) { return !row.is_delete; })));
    for (const PageRow& row : rows) {
      if (!row.is_delete) writer.Encoded(row.encoded);
    }
    writer.EndArray();
    WriteBatchControl(writer, control);
    writer.EndMap();
  });
  return out;
}

void BeginChangeBody(std::string* out, Serialization serialization, ChangeType type) {
  const std::string_view rows = type == ChangeType::kDelete ? "old_values" : "rows";
  if (serialization == Serialization::kMsgpack) {
    MsgpackWriter writer(out);
    writer.BeginMap(type == ChangeType::kUpdate ? 5 : 4);
    writer.Key("type");
    writer.Text("change");
    writer.Key("change_type");
    writer.Text(NameOf(type));
    writer.Key(rows);
    writer.BeginArray(1);
    return;
  }
  out->append(",\"change_type\":\"");
  out->append(NameOf(type));
  out->append("\",\"");
  out->append(rows);
  out->append("\":[");
}

void ContinueChangeBody(std::string* out, Serialization serialization) {
  WriteWith(serialization, out, [](auto writer) {
    writer.EndArray();
    writer.Key("old_values");
    writer.BeginArray(1);
  });
}

void EndChangeBody(std::string* out, Serialization serialization) {
  if (serialization == Serialization::kMsgpack) {
    MsgpackWriter(out).Key("subscription_id");
  } else {
    out->append("]}");
  }
}

std::string ChangeBody(Serialization serialization, ChangeType type, std::string_view row,
                       std::string_view replaced) {
  std::string out;
  out.reserve(kEnvelopeBytes + row.size() + replaced.size());
  BeginChangeBody(&out, serialization, type);
  out.append(row);
  if (type == ChangeType::kUpdate) {
    ContinueChangeBody(&out, serialization);
    out.append(replaced);
  }
  EndChangeBody(&out, serialization);
  return out;
}

std::string ChangeBodyOfRows(Serialization serialization, ChangeType type,
                             const std::vector<std::string>& rows,
                             const std::vector<std::string>& old_values, bool has_more) {
  const bool packed = serialization == Serialization::kMsgpack;
  std::string out;
  WriteWith(serialization, &out, [&](auto writer) {
    if (packed) {
      writer.BeginMap(type == ChangeType::kUpdate ? 6 : 5);
      writer.Key("type");
      writer.Text("change");
    }
    writer.Key("change_type");
    writer.Text(NameOf(type));
    for (const std::vector<std::string>* list : {&rows, &old_values}) {
      if (list->empty()) continue;
      writer.Key(list == &rows ? "rows" : "old_values");
      writer.BeginArray(list->size());
      for (const std::string& row : *list) writer.Encoded(row);
      writer.EndArray();
    }
    writer.Key("has_more");
    writer.Bool(has_more);
    if (packed) writer.Key("subscription_id");
    writer.EndMap();
  });
  return packed ? out : "," + out;
}

std::string ChangeHead(Serialization serialization, std::string_view subscription_id) {
  std::string out;
  if (serialization == Serialization::kMsgpack) return out;
  out = R"({"type":"change","subscription_id":)";
  AppendJsonString(&out, subscription_id);
  return out;
}

std::string ChangeTail(Serialization serialization, std::string_view subscription_id) {
  std::string out;
  if (serialization == Serialization::kMsgpack) MsgpackWriter(&out).Text(subscription_id);
  return out;
}

}  // namespace kalamdb::live
