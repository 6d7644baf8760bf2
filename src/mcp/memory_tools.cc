// remember, recall and forget: texts with their embeddings in a USER table, so that each user has
// memories of their own.
#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "base/ascii.h"
#include "client/cell_text.h"
#include "client/json.h"
#include "client/server_error.h"
#include "mcp/tool.h"
#include "types/data_type.h"

namespace kalamdb::mcp {
namespace json = boost::json;
namespace {

constexpr size_t kMaxMemoryBytes = 8192;
constexpr size_t kMaxTagBytes = 200;
constexpr size_t kMaxEmbeddingAnswerBytes = 1u << 20;

// A vector of zeros has no direction, and so no distance to others.
bool IsVector(const json::array& numbers) {
  const auto is_number = [](const json::value& v) {
    return v.is_number() && std::abs(v.to_number<double>()) < 1e38;
  };
  const auto is_zero = [](const json::value& v) { return v.to_number<double>() == 0; };
  return numbers.size() <= kMaxEmbeddingDimension &&
         std::all_of(numbers.begin(), numbers.end(), is_number) &&
         !std::all_of(numbers.begin(), numbers.end(), is_zero);
}

Result<json::array> Embed(const Settings& settings, std::string_view text, int stop) {
  const EmbeddingsSource& source = *settings.embeddings;
  client::HttpRequest request;
  request.method = "POST";
  request.path = "/embeddings";
  request.bearer = source.key;
  request.body = client::CompactJson(json::object{{"model", source.model}, {"input", text}});
  request.take_piece = [](const client::HttpResponse* partial) {
    return partial->body.size() <= kMaxEmbeddingAnswerBytes;
  };
  client::HttpClient http(source.endpoint, settings.timeouts);
  http.SetInterrupt(stop);
  const auto failed = [&](std::string_view why) {
    return ExecutionError(fmt::format("The embeddings endpoint {}/embeddings failed: {:.300}",
                                      source.endpoint.Url(), why));
  };
  const Result<client::HttpResponse> response = http.Send(request);
  if (!response.ok()) return failed(response.status().message());
  // Such an answer may quote the key, which belongs to whoever started this program.
  if (response->status == 401 || response->status == 403) {
    return failed("it refuses the key in KALAM_EMBEDDINGS_KEY");
  }
  if (response->status != 200) {
    return failed(
        fmt::format("status {}, {}", response->status, client::ErrorText(response->body)));
  }
  const Result<json::value> document = client::ParseJson(response->body);
  json::error_code error;
  const json::value* vector =
      document.ok() ? document->find_pointer("/data/0/embedding", error) : nullptr;
  if (vector == nullptr || !vector->is_array() || !IsVector(vector->get_array())) {
    return failed("its answer has no vector in data[0].embedding");
  }
  return vector->get_array();
}

// The caller's vector, or else that of the text.
Result<json::array> VectorOf(const ToolCall& call) {
  const std::string_view text = client::StringMember(call.arguments, "text");
  if (text.size() > kMaxMemoryBytes ||
      client::StringMember(call.arguments, "tag").size() > kMaxTagBytes) {
    return InvalidOperation(
        fmt::format("'text' may have {} bytes, and 'tag' {}.", kMaxMemoryBytes, kMaxTagBytes));
  }
  if (const json::array* given = client::ArrayMember(call.arguments, "vector")) {
    if (IsVector(*given)) return *given;
    return InvalidOperation(fmt::format("'vector' must have 1 to {} numbers, not all of them 0.",
                                        kMaxEmbeddingDimension));
  }
  if (Trim(text).empty()) return InvalidOperation("'text' is missing or empty.");
  if (!call.account.settings().embeddings) {
    return InvalidOperation(
        "No embedding model is configured, so a text cannot be stored or found by meaning. Tell "
        "the user to start 'kalam mcp' with --embeddings-url and --embeddings-model. A program "
        "that computes embeddings itself can pass 'vector'.");
  }
  return Embed(call.account.settings(), text, call.stop);
}

// False: the user sees no such table. A table of another type is an error, because other users
// could read its memories. Every call asks, since a table can be dropped and created again.
Result<bool> HasMemoryTable(const ToolCall& call, const std::string& name) {
  const size_t dot = name.find('.');
  const std::string space = QuotedTable(dot == std::string::npos ? "default" : name.substr(0, dot));
  KDB_ASSIGN_OR_RETURN(const Answer answer,
                       call.account.Run({"SHOW TABLES IN " + space}, call.stop));
  const std::string wanted = QuotedTable(name.substr(dot + 1));
  for (const client::SqlResult& tables : answer.reply.results) {
    for (size_t row = 0; tables.rows() != nullptr && row < tables.rows()->size(); ++row) {
      if (QuotedTable(tables.TextOf(row, "table_name")) != wanted) continue;
      const std::string type = AsciiLower(tables.TextOf(row, "table_type"));
      if (type == "user") return true;
      return ExecutionError(fmt::format(
          "The memory table {} is a {} table. Memories need a USER table, which keeps them private "
          "(--memory-table).",
          name, type));
    }
  }
  if (!answer.cut) return false;
  return ExecutionError(
      fmt::format("The namespace of the memory table {} has too many tables.", name));
}

Status CreateMemoryTable(const ToolCall& call, const std::string& name, size_t dimensions) {
  const std::string table = QuotedTable(name);
  Statement create{
      fmt::format("CREATE TABLE IF NOT EXISTS {} (id BIGINT PRIMARY KEY DEFAULT SNOWFLAKE_ID(), "
                  "content TEXT NOT NULL, tag TEXT, embedding EMBEDDING({}) NOT NULL, "
                  "created_at TIMESTAMP NOT NULL DEFAULT NOW()) WITH (TYPE = 'USER')",
                  table, dimensions)};
  create.writes = true;
  const Result<Answer> created = call.account.Run(create, call.stop);
  if (!created.ok()) {
    return ExecutionError(fmt::format(
        "The memory table {} does not exist and could not be created: {}. An administrator can "
        "create it with: {}",
        name, created.status().message(), create.sql));
  }
  // Somebody else may have created a table of that name first.
  KDB_ASSIGN_OR_RETURN(const bool usable, HasMemoryTable(call, name));
  if (!usable) {
    return ExecutionError(
        fmt::format("The memory table {} is not a USER table that you may read.", name));
  }
  // This is refused when another user has created the table a moment before, and that user adds the
  // index. Without one, recall compares every memory.
  create.sql = fmt::format("ALTER TABLE {} CREATE VECTOR INDEX embedding USING COSINE", table);
  static_cast<void>(call.account.Run(create, call.stop).ok());
  return {};
}

// The server tells ordinary users little about why a statement failed, so look for the usual
// reason.
Status ExplainFailure(const ToolCall& call, const std::string& name, size_t dimensions,
                      const Status& failure) {
  if (failure.code() != ErrorCode::kExecution) return failure;
  const Result<Answer> answer =
      call.account.Run({"DESCRIBE TABLE " + QuotedTable(name)}, call.stop);
  if (!answer.ok() || answer->reply.results.empty()) return failure;
  const client::SqlResult& columns = answer->reply.results[0];
  for (size_t row = 0; row < static_cast<size_t>(columns.row_count); ++row) {
    const std::string type = columns.TextOf(row, "data_type");
    if (columns.TextOf(row, "column_name") == "embedding" &&
        AsciiLower(type) != fmt::format("embedding({})", dimensions)) {
      return ExecutionError(fmt::format(
          "The memory table {} holds {}, but this vector has {} dimensions. Each embedding model "
          "needs a table of its own (--memory-table).",
          name, type, dimensions));
    }
  }
  return failure;
}

}  // namespace

ToolResult Remember(const ToolCall& call) {
  KDB_ASSIGN_OR_RETURN(const json::array vector, VectorOf(call));
  KDB_ASSIGN_OR_RETURN(const std::string name, call.account.MemoryTable(call.stop));
  const json::value* tag = call.arguments.if_contains("tag");
  Statement insert{
      fmt::format("INSERT INTO {} (content, tag, embedding) VALUES ($1, $2, $3) RETURNING id",
                  QuotedTable(name)),
      {call.arguments.at("text"), tag != nullptr ? *tag : json::value(),
       client::CompactJson(vector)}};
  insert.writes = true;
  KDB_ASSIGN_OR_RETURN(const bool exists, HasMemoryTable(call, name));
  if (!exists) KDB_RETURN_IF_ERROR(CreateMemoryTable(call, name, vector.size()));
  const Result<Answer> answer = call.account.Run(insert, call.stop);
  if (!answer.ok()) return ExplainFailure(call, name, vector.size(), answer.status());
  if (answer->reply.results.empty()) return ExecutionError("The database returned no id.");
  return json::object{{"id", answer->reply.results[0].Text(0, 0)}};
}

ToolResult Recall(const ToolCall& call) {
  KDB_ASSIGN_OR_RETURN(const json::array vector, VectorOf(call));
  KDB_ASSIGN_OR_RETURN(const std::string name, call.account.MemoryTable(call.stop));
  const json::value* tag = call.arguments.if_contains("tag");
  Statement select{
      fmt::format("SELECT id, content, tag, created_at, COSINE_DISTANCE(embedding, $1) FROM {} {} "
                  "ORDER BY COSINE_DISTANCE(embedding, $1) LIMIT {}",
                  QuotedTable(name), tag != nullptr ? "WHERE tag = $2" : "",
                  client::IntMember(call.arguments, "limit"))};
  select.params.emplace_back(client::CompactJson(vector));
  if (tag != nullptr) select.params.push_back(*tag);
  json::object result{{"memories", json::array()}};
  KDB_ASSIGN_OR_RETURN(const bool exists, HasMemoryTable(call, name));
  if (!exists) return result;  // nothing was remembered yet
  const Result<Answer> answer = call.account.Run(select, call.stop);
  if (!answer.ok()) return ExplainFailure(call, name, vector.size(), answer.status());
  ResultRoom room(call.account.settings());
  if (answer->cut) result["truncated"] = true;
  for (const client::SqlResult& found : answer->reply.results) {
    if (found.truncated) result["truncated"] = true;
    for (size_t i = 0; found.rows() != nullptr && i < found.rows()->size(); ++i) {
      const json::array* row = (*found.rows())[i].if_array();
      if (row == nullptr || row->size() != 5 || !(*row)[4].is_number()) continue;
      json::object memory{
          {"id", found.Text(i, 0)},
          {"text", (*row)[1]},
          {"created_at",
           client::ReadableCell((*row)[3], "Timestamp", client::TimestampFormat::kIso8601DateTime)},
          {"similarity", std::round((1 - (*row)[4].to_number<double>()) * 1000) / 1000}};
      if (!(*row)[2].is_null()) memory["tag"] = (*row)[2];
      if (!room.Take(memory)) {
        result["truncated"] = true;
        break;
      }
      result["memories"].get_array().push_back(std::move(memory));
    }
  }
  return result;
}

ToolResult Forget(const ToolCall& call) {
  KDB_ASSIGN_OR_RETURN(const std::string name, call.account.MemoryTable(call.stop));
  Statement remove{fmt::format("DELETE FROM {} WHERE id = $1", QuotedTable(name))};
  remove.params.push_back(call.arguments.at("id"));
  remove.writes = true;
  KDB_ASSIGN_OR_RETURN(const bool exists, HasMemoryTable(call, name));
  if (exists) {
    KDB_ASSIGN_OR_RETURN(const Answer answer, call.account.Run(remove, call.stop));
    if (!answer.reply.results.empty() && answer.reply.results[0].row_count > 0) {
      return json::object{{"forgotten", true}};
    }
  }
  return ExecutionError("You have no memory with this id.");
}

}  // namespace kalamdb::mcp
