// The clauses of a SELECT from one table that the row engine (row_select.cc) and kept groups
// (grouping_plan.cc) bind in the same way.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "binder/binder.h"
#include "binder/relations.h"
#include "query/select.h"
#include "scan/scan.h"

namespace kalamdb::query {

// Whether `ref` names a table without renaming its columns.
inline bool IsPlainTable(const sql::TableRef& ref) {
  return ref.kind == sql::TableRef::Kind::kTable && ref.column_aliases.empty();
}
// Whether it has a clause that only the analytical engine knows, not counting FROM and grouping.
inline bool HasAnalyticalClause(const sql::Select& s) {
  return !s.with.empty() || s.set_op != sql::SetOp::kNone || !s.values.empty() || s.distinct ||
         !s.distinct_on.empty() || !s.windows.empty() || s.with_ties;
}
inline bool HasGrouping(const sql::Select& s) { return !s.group_by.empty() || s.having != nullptr; }
inline bool ReadsPlainTable(const sql::Select& s) {
  return !HasAnalyticalClause(s) && s.from.size() == 1 && IsPlainTable(*s.from[0]);
}

// Finds the table, and allows its columns in `scope`. The result and `ref` outlive the scope.
Result<TableLookup> BindFromTable(const sql::TableRef& ref, const Sources& sources,
                                  const PlanOptions& options, BindScope* scope);

// Sets the predicate of `scan`, and the access path if it has a table. `where` may be null.
Status BindScanPredicate(const sql::Expr* where, BindScope scope, ScanSpec* scan);

// The output that an item of ORDER BY means by its position or its name. Null: the item is an
// expression of its own. `output` gives the expression of a column. The meter of `scope` pays
// for each expression that the item names, as if the item spelled it out.
Result<expr::ExprPtr> FindOrderOutput(const sql::Expr& ast,
                                      const std::vector<ResultColumn>& columns,
                                      const std::function<expr::ExprPtr(size_t)>& output,
                                      const BindScope& scope);

}  // namespace kalamdb::query
