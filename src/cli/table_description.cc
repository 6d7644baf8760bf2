// SHOW TABLES and DESCRIBE TABLE are for every account; the system's tables, which would give the
// same directly, are for administrators.
#include "cli/table_description.h"

#include <fmt/format.h>
#include <fnmatch.h>

#include <algorithm>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/string.hpp>
#include <string>
#include <utility>
#include <vector>

#include "base/ascii.h"
#include "client/system_columns.h"

namespace kalamdb::cli {
namespace {

namespace json = boost::json;

size_t RowsOf(const client::SqlResult& result) {
  return result.rows() == nullptr ? 0 : result.rows()->size();
}

json::value TextOrNull(const std::string& text) {
  return text.empty() ? json::value() : json::value(json::string(text));
}

// Texts in the place of what the server answered.
void Replace(client::SqlResult* result, const std::vector<std::string>& columns, json::array rows) {
  json::array schema;
  result->columns.clear();
  for (const std::string& name : columns) {
    result->columns.push_back({name, "Text"});
    schema.push_back({{"name", name}, {"data_type", "Text"}, {"index", schema.size()}});
  }
  result->row_count = static_cast<int64_t>(rows.size());
  result->fields["schema"] = std::move(schema);
  result->fields["rows"] = std::move(rows);
  result->fields["row_count"] = result->row_count;
}

// Who may read a table, in a few words.
std::string Access(const std::string& type, const std::string& level) {
  if (type == "user") return "each user their own rows";
  if (type == "stream") return "each user their own events";
  if (type == "system") return "administrators";
  return level;
}

void Shorten(client::SqlResult* result, const std::string& pattern) {
  for (const char* name : {"namespace_id", "table_name", "table_type"}) {
    if (result->Find(name) == result->columns.size()) return;
  }
  std::vector<std::pair<std::string, json::array>> sorted;
  for (size_t i = 0; i < RowsOf(*result); ++i) {
    const std::string space = result->TextOf(i, "namespace_id");
    const std::string name = result->TextOf(i, "table_name");
    const std::string type = result->TextOf(i, "table_type");
    const bool whole = pattern.contains('.');
    if (!pattern.empty() &&
        fnmatch(pattern.c_str(), (whole ? space + "." + name : name).c_str(), 0) != 0) {
      continue;
    }
    // Names have no control characters, so that namespaces stay together.
    sorted.emplace_back(space + '\0' + name,
                        json::array{json::string(space), json::string(name), json::string(type),
                                    json::string(Access(type, result->TextOf(i, "access_level")))});
  }
  std::sort(sorted.begin(), sorted.end(),
            [](const auto& a, const auto& b) { return a.first < b.first; });
  json::array shown;
  for (auto& [key, row] : sorted) shown.push_back(std::move(row));
  Replace(result, {"namespace", "table_name", "table_type", "access"}, std::move(shown));
}

void KeepColumns(client::SqlResult* result, Detail detail) {
  std::vector<std::string> columns = {"column", "type", "key", "null", "default"};
  if (detail == Detail::kEverything) columns.emplace_back("comment");
  json::array shown;
  for (size_t i = 0; i < RowsOf(*result); ++i) {
    const std::string name = result->TextOf(i, "column_name");
    if (client::IsSystemColumn(name)) continue;
    json::array row{json::string(name), json::string(result->TextOf(i, "data_type")),
                    result->TextOf(i, "is_primary_key") == "true" ? "primary key" : "",
                    result->TextOf(i, "is_nullable") == "true" ? "yes" : "no",
                    TextOrNull(result->TextOf(i, "column_default"))};
    if (detail == Detail::kEverything)
      row.push_back(TextOrNull(result->TextOf(i, "column_comment")));
    shown.push_back(std::move(row));
  }
  Replace(result, columns, std::move(shown));
}

// "app.notes: user table, each user their own rows"; nothing when the list does not have it.
void PrintTableKind(Context* context, std::string_view table) {
  std::string id = AsciiLower(table);
  std::erase(id, '"');
  if (const size_t dot = id.find('.'); dot != std::string::npos) {
    id[dot] = ':';
  } else {
    id = (context->namespace_id.empty() ? "default" : context->namespace_id) + ":" + id;
  }
  const Result<client::SqlReply> reply = Execute(context, "SHOW TABLES");
  if (!reply.ok() || reply->results.size() != 1) return;
  const client::SqlResult& tables = reply->results[0];
  for (size_t i = 0; i < RowsOf(tables); ++i) {
    if (tables.TextOf(i, "table_id") != id) continue;
    const std::string type = tables.TextOf(i, "table_type");
    context->output.PrintNote(fmt::format("{}.{}: {} table, {}", tables.TextOf(i, "namespace_id"),
                                          tables.TextOf(i, "table_name"), type,
                                          Access(type, tables.TextOf(i, "access_level"))));
  }
}

}  // namespace

void ShortenTableList(std::string_view sql, client::SqlReply* reply) {
  const std::string lower = AsciiLower(Trim(sql));
  if (lower.rfind("show tables", 0) != 0 || reply->results.size() != 1) return;
  Shorten(&reply->results[0], "");
}

Status ListTables(Context* context, std::string_view pattern) {
  constexpr std::string_view kSql = "SHOW TABLES";
  KDB_ASSIGN_OR_RETURN(client::SqlReply reply, Execute(context, kSql));
  if (reply.ok() && reply.results.size() == 1) Shorten(&reply.results[0], AsciiLower(pattern));
  return PrintReply(context, reply);
}

Status DescribeTable(Context* context, std::string_view table, Detail detail) {
  KDB_ASSIGN_OR_RETURN(client::SqlReply reply,
                       Execute(context, fmt::format("DESCRIBE TABLE {}", table)));
  if (reply.ok() && reply.results.size() == 1) {
    KeepColumns(&reply.results[0], detail);
    if (context->output.format() == console::OutputFormat::kTable) PrintTableKind(context, table);
  }
  KDB_RETURN_IF_ERROR(PrintReply(context, reply));
  if (detail == Detail::kColumns) return Status::Ok();
  KDB_RETURN_IF_ERROR(RunSql(context, fmt::format("SHOW CREATE TABLE {}", table)));
  return RunSql(context, fmt::format("SHOW STATS FOR TABLE {}", table));
}

}  // namespace kalamdb::cli
