// Parts of a table's definition as SQL, for SHOW CREATE TABLE and for pg_catalog.
#pragma once

#include <string>
#include <vector>

#include "catalog/index_key.h"
#include "expr/identifier.h"
#include "sql/named_type.h"

namespace kalamdb::query {

// The condition. That of a named type has its column in the place of VALUE.
inline Result<std::string> CheckText(const catalog::CheckInfo& check) {
  if (check.column.empty()) return check.text;
  return sql::ConditionOn(check.text, check.column);
}

// a, "order"
inline std::string ColumnsText(const catalog::TableInfo& table, const std::vector<uint32_t>& ids) {
  std::string text;
  for (const std::string_view name : catalog::ColumnNames(table, ids)) {
    text += (text.empty() ? "" : ", ") + expr::QuoteIfNeeded(name);
  }
  return text;
}

}  // namespace kalamdb::query
