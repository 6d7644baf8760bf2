// What an operation of ALTER TABLE makes of a table's columns.
//
// Nothing stored is rewritten: rows keep the schema version that wrote them, and readers translate
// (catalog/stored_row.h). So a change is allowed when every stored value can be read under the
// new definition without loss.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "catalog/table.h"
#include "sql/statement.h"

namespace kalamdb::ddl {

struct ColumnChange {
  std::vector<Column> columns;  // of the next schema version
  std::string what;             // "ADD COLUMN age INT", for the answer and the audit log
  bool changes = true;          // false: the table already has this definition
  // What existing rows must satisfy: at most one of the two. The caller checks it before it
  // commits.
  std::string_view why_empty;      // there may be no rows; completes "a column that ..."
  std::optional<size_t> not_null;  // none may have NULL in this ordinal of the current schema

  [[nodiscard]] bool needs_empty_table() const { return !why_empty.empty(); }
  [[nodiscard]] bool depends_on_rows() const {
    return changes && (needs_empty_table() || not_null);
  }
};

// Whether the default would mean something else under another type. CURRENT_DATE is stored as
// NOW(), which only the column's type cuts to a day or a time of day.
bool TypeCutsDefault(const Column& column);

// Brings the default to the column's type.
Status FitDefault(Column* column);

// `s` is an operation on one column. Column ids are given out here: one above all that any version
// of the table has had.
Result<ColumnChange> ChangeColumns(const catalog::TableInfo& table, const sql::AlterTable& s,
                                   sql::Dialect dialect);

}  // namespace kalamdb::ddl
