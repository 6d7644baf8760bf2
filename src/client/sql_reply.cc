// From the envelope {"status","results","took","error"} to values, and back to a document.
#include "client/sql_reply.h"

#include <fmt/format.h>

#include <algorithm>

#include "client/json.h"
#include "client/server_error.h"

namespace kalamdb::client {
namespace json = boost::json;
namespace {

std::string TypeName(const json::value* type) {
  if (type == nullptr) return "Text";
  if (type->is_string()) return {type->get_string().data(), type->get_string().size()};
  if (type->is_object() && !type->get_object().empty()) {
    const auto key = type->get_object().begin()->key();
    return {key.data(), key.size()};
  }
  return "Text";
}

bool HasFlag(const json::object& column, std::string_view flag) {
  const json::array* flags = ArrayMember(column, "flags");
  return flags != nullptr && std::any_of(flags->begin(), flags->end(), [&](const json::value& f) {
           return f.is_string() && std::string_view(f.get_string()) == flag;
         });
}

SqlResult ReadResult(json::object fields) {
  SqlResult result;
  if (const json::array* schema = ArrayMember(fields, "schema")) {
    result.columns = ReadColumns(*schema);
  }
  result.row_count = IntMember(fields, "row_count");
  result.truncated = BoolMember(fields, "truncated");
  result.message = StringMember(fields, "message");
  if (const json::array* ids = ArrayMember(fields, "job_ids")) {
    for (const json::value& id : *ids) {
      if (id.is_string()) result.job_ids.emplace_back(id.get_string());
    }
  }
  result.namespace_id = StringMember(fields, "namespace_id");
  result.as_user = StringMember(fields, "as_user");
  result.fields = std::move(fields);
  return result;
}

// The message without its generated prefixes: the class of the error, which `code` also gives, and
// the statement number when the statement was the only or the first one.
std::string PlainMessage(std::string_view message) {
  const size_t number = TakeStatementNumber(&message);
  const std::string which = number > 1 ? fmt::format("statement {}: ", number) : "";
  for (const std::string_view words :
       {"sql parser error: ", "Invalid SQL: ", "Invalid operation: ", "Execution error: ",
        "Not found: ", "Already exists: ", "Schema error: ", "Schema coercion failed: "}) {
    if (message.starts_with(words)) message.remove_prefix(words.size());
  }
  return which + std::string(message);
}

}  // namespace

std::vector<ReplyColumn> ReadColumns(const json::array& schema) {
  std::vector<ReplyColumn> columns;
  columns.reserve(schema.size());
  for (const json::value& entry : schema) {
    if (!entry.is_object()) continue;
    const json::object& column = entry.get_object();
    columns.push_back({std::string(StringMember(column, "name")),
                       TypeName(column.if_contains("data_type")), HasFlag(column, "pk")});
  }
  return columns;
}

const json::array* SqlResult::rows() const { return ArrayMember(fields, "rows"); }

std::string SqlResult::Text(size_t row, size_t column) const {
  const json::array* all = rows();
  if (all == nullptr || row >= all->size()) return {};
  const json::array* cells = (*all)[row].if_array();
  if (cells == nullptr || column >= cells->size()) return {};
  const json::value& cell = (*cells)[column];
  if (cell.is_null()) return {};
  if (cell.is_string()) return {cell.get_string().data(), cell.get_string().size()};
  return CompactJson(cell);
}

size_t SqlResult::Find(std::string_view column) const {
  const auto found = std::find_if(columns.begin(), columns.end(),
                                  [column](const ReplyColumn& c) { return c.name == column; });
  return static_cast<size_t>(found - columns.begin());
}

json::object SqlReply::Document() const {
  json::object document;
  document["status"] = ok() ? "success" : "error";
  json::array all;
  for (const SqlResult& result : results) {
    json::object fields = result.fields;
    if (const json::array* schema = ArrayMember(fields, "schema");
        schema != nullptr && schema->empty()) {
      // erase() would move the last member into the gap.
      json::object kept;
      for (const auto& member : result.fields) {
        if (member.key() != "schema") kept[member.key()] = member.value();
      }
      fields = std::move(kept);
    }
    all.push_back(std::move(fields));
  }
  document["results"] = std::move(all);
  document["took"] = took_ms;
  if (error) {
    json::object fields{{"code", error->code}, {"message", error->message}};
    if (!error->details.empty()) fields["details"] = error->details;
    document["error"] = std::move(fields);
  }
  return document;
}

size_t SqlError::StatementNumber() const {
  std::string_view rest = message;
  return TakeStatementNumber(&rest);
}

Status SqlReply::ToStatus() const {
  if (ok()) return Status::Ok();
  std::string text = PlainMessage(error->message);
  if (!error->excerpt.empty()) {
    // The excerpt shows the place, so the text need not repeat it.
    text.erase(std::min(text.size(), text.rfind(" at Line: ")));
    text += "\n" + error->excerpt;
  }
  if (error->code == "OUTCOME_UNKNOWN") return {ErrorCode::kOutcomeUnknown, std::move(text)};
  return {http_status == 401 ? ErrorCode::kUnauthorized : ErrorCode::kExecution, text,
          ReasonOf(error->code, error->message)};
}

Result<SqlReply> ParseSqlReply(int http_status, std::string_view body) {
  Result<json::value> document = ParseJson(body);
  json::object* root = document.ok() ? document->if_object() : nullptr;
  if (root == nullptr || StringMember(*root, "status").empty()) {
    // A proxy may have given up on a request that the server has done.
    return ServerError(http_status >= 500 ? ErrorCode::kOutcomeUnknown : ErrorCode::kExecution,
                       http_status, body);
  }
  SqlReply reply;
  reply.http_status = http_status;
  reply.took_ms = NumberMember(*root, "took");
  reply.transaction = StringMember(*root, "transaction");
  if (const json::object* error = ObjectMember(*root, "error")) {
    reply.error = SqlError{std::string(StringMember(*error, "code")),
                           std::string(StringMember(*error, "message")),
                           std::string(StringMember(*error, "details")), ""};
  } else if (StringMember(*root, "status") != "success") {
    reply.error = SqlError{"UNKNOWN", "the server reported an error without saying which", "", ""};
  }
  if (json::value* results = root->if_contains("results");
      results != nullptr && results->is_array()) {
    for (json::value& entry : results->get_array()) {
      if (entry.is_object()) reply.results.push_back(ReadResult(std::move(entry.get_object())));
    }
  }
  return reply;
}

}  // namespace kalamdb::client
