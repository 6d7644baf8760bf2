// The clauses of a SELECT from one table that the row engine (row_select.cc) and kept groups
// (grouping_plan.cc) bind in the same way.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "binder/binder.h"
#include "query/select.h"
#include "scan/scan.h"

namespace kalamdb::query {

// Whether `ref` names a table without renaming its columns.
inline bool IsPlainTable(const sql::TableRef& ref) {
  return ref.kind == sql::TableRef::Kind::kTable && ref.column_aliases.empty();
}

// Finds the table, and allows its columns in `scope`. The result and `ref` outlive the scope.
Result<TableLookup> BindFromTable(const sql::TableRef& ref, const Sources& sources,
                                  const PlanOptions& options, BindScope* scope);

// Sets the predicate of `scan`, and the access path if it has a table. `where` may be null.
Status BindScanPredicate(const sql::Expr* where, BindScope scope, ScanSpec* scan);

std::string OutputName(const sql::SelectItem& item);

// The output that an item of ORDER BY means by its position or its name. Null: the item is an
// expression of its own. `output` gives the expression of a column.
Result<expr::ExprPtr> FindOrderOutput(const sql::Expr& ast,
                                      const std::vector<ResultColumn>& columns,
                                      const std::function<expr::ExprPtr(size_t)>& output);

}  // namespace kalamdb::query
