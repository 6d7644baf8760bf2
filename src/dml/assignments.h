// SET of an UPDATE or of ON CONFLICT: from the old row to the new one.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "scan/row_rules.h"
#include "scan/scan.h"
#include "sql/ast.h"
#include "sql/dialect.h"

namespace kalamdb::query {

// column = value of SET: an expression over the old row, or DEFAULT (null).
struct BoundAssignment {
  size_t ordinal = 0;
  expr::ExprPtr value;
};
// Approximate memory use.
inline size_t BytesOf(const std::vector<BoundAssignment>& assignments) {
  size_t bytes = 0;
  for (const BoundAssignment& item : assignments) bytes += sizeof item + expr::BytesOf(item.value);
  return bytes;
}
// The ordinal of the column, if SET may make this assignment after those that are `earlier`.
Result<size_t> FindAssigned(const catalog::TableInfo& table, const sql::Assignment& assignment,
                            const std::vector<BoundAssignment>& earlier, sql::Dialect dialect);
// The old row with `assignments` applied, evaluated with frame.row = old row, encoded by the
// table's current schema. Empty when no value differs, unless `always`. `rules`: of the table, or
// null.
Status ApplyAssignments(const catalog::TableInfo& table, const StoredRow& old,
                        const std::vector<BoundAssignment>& assignments, const RowRules* rules,
                        expr::EvalFrame& frame, bool always, std::string* row);
// The same with computed values: one per assignment, already of the column's type.
Status ApplyValues(const catalog::TableInfo& table, const StoredRow& old,
                   const std::vector<BoundAssignment>& assignments, std::span<const Datum> values,
                   const RowRules* rules, expr::EvalFrame& frame, bool always, std::string* row);

// Converts a cell of a query's result for the column. It checks JSON again: the analytical engine
// holds JSON as text, and may mix the two in arrays and recursions.
Result<Datum> CoerceQueryCell(Datum cell, const Column& column, Arena* arena);

}  // namespace kalamdb::query
