#include "client/system_columns.h"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "base/ascii.h"
#include "base/sql_scanner.h"

namespace kalamdb::client {
namespace {

namespace json = boost::json;

constexpr std::array<std::string_view, 3> kNames = {"_seq", "_deleted", "_row_id"};

json::array Without(const json::array& values, const std::vector<bool>& hidden) {
  json::array kept;
  for (size_t i = 0; i < values.size(); ++i) {
    if (i >= hidden.size() || !hidden[i]) kept.push_back(values[i]);
  }
  return kept;
}

void Hide(SqlResult* result) {
  std::vector<bool> hidden;
  for (const ReplyColumn& column : result->columns) {
    hidden.push_back(IsSystemColumn(column.name));
  }
  const auto count = std::count(hidden.begin(), hidden.end(), true);
  const json::array* rows = result->rows();
  if (rows == nullptr || count == 0 || static_cast<size_t>(count) == hidden.size()) return;
  json::array shown;
  shown.reserve(rows->size());
  for (const json::value& row : *rows) {
    if (!row.is_array()) return;
    shown.push_back(Without(row.get_array(), hidden));
  }
  if (json::value* schema = result->fields.if_contains("schema"); schema && schema->is_array()) {
    *schema = Without(schema->get_array(), hidden);
  }
  result->fields["rows"] = std::move(shown);
  std::erase_if(result->columns, [](const auto& column) { return IsSystemColumn(column.name); });
}

}  // namespace

bool IsSystemColumn(std::string_view name) { return std::ranges::contains(kNames, name); }

void HideSystemColumns(std::string_view sql, SqlReply* reply) {
  for (SqlScanner scanner(sql); !scanner.AtEnd();) {
    const SqlToken token = scanner.Next();
    std::string_view name = token.In(sql);
    if (token.kind == SqlTokenKind::kQuotedName) name = name.substr(1, name.size() - 2);
    if (IsSystemColumn(AsciiLower(name))) return;
  }
  for (SqlResult& result : reply->results) Hide(&result);
}

}  // namespace kalamdb::client
