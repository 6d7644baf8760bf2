// The tools that show tables and run SQL.
#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include "client/cell_text.h"
#include "client/json.h"
#include "client/system_columns.h"
#include "mcp/tool.h"

namespace kalamdb::mcp {
namespace json = boost::json;
namespace {

// The server's answer is larger than the result by its system columns and its schema.
constexpr size_t kAnswerBytesPerResultByte = 4;
// SHOW TABLES describes every column of every table.
constexpr size_t kTableListBytes = 16u << 20;

void MarkTruncated(json::object* result, std::string_view advice) {
  (*result)["truncated"] = true;
  (*result)["note"] = advice;
}

// Calls `entry(result, row)` for each row of the answer, and lists what is not empty under `name`.
template <typename Entry>
json::object Listed(const ToolCall& call, const Answer& answer, const char* name,
                    std::string_view advice, Entry entry) {
  ResultRoom room(call.account.settings());
  json::array entries;
  bool whole = !answer.cut;
  for (const client::SqlResult& result : answer.reply.results) {
    if (result.truncated) whole = false;
    for (size_t row = 0; result.rows() != nullptr && row < result.rows()->size(); ++row) {
      json::value one = entry(result, row);
      if (one.get_object().empty()) continue;
      if (!room.Take(one)) {
        whole = false;
        break;
      }
      entries.push_back(std::move(one));
    }
  }
  json::object listed;
  listed[name] = std::move(entries);
  if (!whole) MarkTruncated(&listed, advice);
  return listed;
}

void SetUnlessEmpty(json::object* object, const char* name, const std::string& text) {
  if (!text.empty()) (*object)[name] = text;
}

// What fits of one statement's result. *whole becomes false when something is left out.
json::object Shown(const client::SqlResult& result, size_t max_rows, ResultRoom* room,
                   bool* whole) {
  json::object shown;
  if (result.rows() == nullptr || result.columns.empty()) {
    shown = {{"message", result.message}, {"row_count", result.row_count}};
    if (room->Take(shown)) return shown;
    *whole = false;
    return {};
  }
  json::array columns;
  for (const client::ReplyColumn& column : result.columns) columns.emplace_back(column.name);
  shown = {{"columns", std::move(columns)}, {"rows", json::array()}};
  if (!room->Take(shown)) {
    *whole = false;
    return {};
  }
  json::array& rows = shown["rows"].get_array();
  for (const json::value& row : *result.rows()) {
    json::array cells;
    for (size_t i = 0;
         row.is_array() && i < std::min(row.get_array().size(), result.columns.size()); ++i) {
      cells.push_back(client::ReadableCell(row.get_array()[i], result.columns[i].data_type,
                                           client::TimestampFormat::kIso8601));
    }
    if (rows.size() == max_rows || !room->Take(cells)) break;
    rows.push_back(std::move(cells));
  }
  if (rows.size() < result.rows()->size() || result.truncated) {
    *whole = false;
  }
  return shown;
}

// The parser keeps whole numbers of 64 bits. Other numbers become doubles, which lose their
// hundredths from 2^46 on, and a rounded number could be the key of another row.
bool MayHaveLostDigits(const json::value& value) {
  if (const json::array* elements = value.if_array())
    return std::ranges::any_of(*elements, MayHaveLostDigits);
  if (const json::object* members = value.if_object()) {
    return std::ranges::any_of(*members,
                               [](const auto& m) { return MayHaveLostDigits(m.value()); });
  }
  return value.is_double() && std::abs(value.get_double()) >= 0x1p46;
}

ToolResult RunSql(const ToolCall& call, bool writes) {
  Statement statement{std::string(client::StringMember(call.arguments, "sql"))};
  if (const json::array* params = client::ArrayMember(call.arguments, "params")) {
    // JSON and EMBEDDING columns take their values as text.
    for (const json::value& param : *params) {
      if (MayHaveLostDigits(param)) {
        return Status(ErrorCode::kInvalidInput,
                      fmt::format("Parameter ${} has a number so large that it could lose digits. "
                                  "Pass the parameter as a string.",
                                  statement.params.size() + 1));
      }
      statement.params.push_back(param.is_structured() ? json::value(client::CompactJson(param))
                                                       : param);
    }
  }
  statement.writes = writes;
  statement.atomic = client::BoolMember(call.arguments, "atomic");
  statement.most_bytes = kAnswerBytesPerResultByte * call.account.settings().max_result_bytes;
  KDB_ASSIGN_OR_RETURN(Answer answer, call.account.Run(statement, call.stop));
  client::HideSystemColumns(statement.sql, &answer.reply);
  const auto max_rows = static_cast<size_t>(client::IntMember(call.arguments, "max_rows"));
  ResultRoom room(call.account.settings());
  bool whole = !answer.cut;
  json::array results;
  for (const client::SqlResult& result : answer.reply.results) {
    json::object shown = Shown(result, max_rows, &room, &whole);
    if (shown.empty()) break;
    results.push_back(std::move(shown));
  }
  json::object all;
  if (results.size() == 1) {
    all = std::move(results[0].get_object());
  } else {
    all["results"] = std::move(results);
  }
  if (!whole) {
    MarkTruncated(&all, writes
                            ? "The SQL took effect in full, but not all of its answer is shown."
                            : "There are more rows. Raise max_rows, filter, aggregate, select "
                              "fewer or shorter columns, or page with ORDER BY, LIMIT and OFFSET.");
  }
  return all;
}

// `table` is quoted, with or without its namespace.
Statement IndexesOf(std::string table) {
  std::erase(table, '"');
  if (!table.contains('.')) table.insert(0, "default.");
  Statement select{
      "SELECT indexdef FROM pg_catalog.pg_indexes WHERE schemaname || '.' || tablename = $1"};
  select.params.emplace_back(table);
  return select;
}

// `space` empty: of all namespaces.
Result<Answer> ShowTables(Account* account, std::string_view space, int stop) {
  Statement statement{space.empty() ? "SHOW TABLES" : "SHOW TABLES IN " + QuotedTable(space)};
  statement.most_bytes = kTableListBytes;
  return account->Run(statement, stop);
}

bool IsSystemTable(const client::SqlResult& shown, size_t row) {
  return shown.TextOf(row, "table_type") == "system";
}

std::string NameOfTable(const client::SqlResult& shown, size_t row) {
  return shown.TextOf(row, "namespace_id") + "." + shown.TextOf(row, "table_name");
}

}  // namespace

Result<std::set<std::string>> TableNames(Account* account, int stop) {
  KDB_ASSIGN_OR_RETURN(const Answer answer, ShowTables(account, {}, stop));
  std::set<std::string> names;
  bool whole = !answer.cut;
  for (const client::SqlResult& result : answer.reply.results) {
    whole = whole && !result.truncated;
    for (size_t row = 0; result.rows() != nullptr && row < result.rows()->size(); ++row) {
      if (!IsSystemTable(result, row)) names.insert(NameOfTable(result, row));
    }
  }
  if (whole) return names;
  return LimitExceeded("There are too many tables to list.");
}

ToolResult ListTables(const ToolCall& call) {
  const std::string_view space = client::StringMember(call.arguments, "namespace");
  KDB_ASSIGN_OR_RETURN(const Answer answer, ShowTables(&call.account, space, call.stop));
  return Listed(call, answer, "tables",
                space.empty() ? "There are more tables. Name a namespace."
                              : "There are more tables: see information_schema.tables.",
                [&](const client::SqlResult& result, size_t row) {
                  json::object table;
                  if (IsSystemTable(result, row) && space.empty()) return table;
                  table["name"] = NameOfTable(result, row);
                  table["type"] = result.TextOf(row, "table_type");
                  SetUnlessEmpty(&table, "comment", result.TextOf(row, "table_comment"));
                  return table;
                });
}

ToolResult DescribeTable(const ToolCall& call) {
  const std::string table = QuotedTable(client::StringMember(call.arguments, "table"));
  KDB_ASSIGN_OR_RETURN(const Answer answer,
                       call.account.Run({"DESCRIBE TABLE " + table}, call.stop));
  json::object described =
      Listed(call, answer, "columns", "There are more columns: see information_schema.columns.",
             [](const client::SqlResult& result, size_t row) {
               json::object column;
               const std::string name = result.TextOf(row, "column_name");
               if (client::IsSystemColumn(name)) return column;
               column["name"] = name;
               column["type"] = result.TextOf(row, "data_type");
               column["nullable"] = result.TextOf(row, "is_nullable") == "true";
               if (result.TextOf(row, "is_primary_key") == "true") column["primary_key"] = true;
               SetUnlessEmpty(&column, "default", result.TextOf(row, "column_default"));
               SetUnlessEmpty(&column, "comment", result.TextOf(row, "column_comment"));
               return column;
             });
  if (described.contains("truncated")) return described;
  KDB_ASSIGN_OR_RETURN(const Answer indexes, call.account.Run(IndexesOf(table), call.stop));
  ResultRoom room(call.account.settings());
  json::array definitions;
  bool whole = room.Take(described) && !indexes.cut;
  for (const client::SqlResult& result : indexes.reply.results) {
    for (size_t row = 0; whole && result.rows() != nullptr && row < result.rows()->size(); ++row) {
      const json::value definition(result.Text(row, 0));
      whole = room.Take(definition);
      if (whole) definitions.push_back(definition);
    }
    whole = whole && !result.truncated;
  }
  described["indexes"] = std::move(definitions);
  if (!whole) MarkTruncated(&described, "There are more indexes: see pg_catalog.pg_indexes.");
  return described;
}

ToolResult Query(const ToolCall& call) { return RunSql(call, /*writes=*/false); }

ToolResult Execute(const ToolCall& call) { return RunSql(call, /*writes=*/true); }

}  // namespace kalamdb::mcp
