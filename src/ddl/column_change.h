// What an operation of ALTER TABLE makes of a table's columns.
//
// Nothing stored is rewritten: rows keep the schema version that wrote them, and readers translate
// (scan/scan.h, StoredRow). So a change is allowed when every stored value can be read under the
// new definition without loss.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "catalog/table.h"
#include "sql/statement.h"

namespace kalamdb::ddl {

struct ColumnChange {
  std::vector<Column> columns;  // of the next schema version
  std::string what;             // "ADD COLUMN age INT", for the answer and the audit log
  bool changes = true;          // false: the table already has this definition
  // What existing rows must satisfy. The caller checks it before it commits.
  enum class Rows : uint8_t {
    kAny,
    kNone,    // the new column has no single value for them: the table must be empty
    kNotNull  // none may have NULL in the column `not_null`
  };
  Rows rows = Rows::kAny;
  std::string_view why_none;  // completes "a column that ..."
  size_t not_null = 0;        // ordinal in the current schema
};

// Brings the default to the column's type.
Status FitDefault(Column* column);

// `s` is an operation on one column. Column ids are given out here: one above all that any version
// of the table has had.
Result<ColumnChange> ChangeColumns(const catalog::TableInfo& table, const sql::AlterTable& s,
                                   sql::Dialect dialect);

}  // namespace kalamdb::ddl
