// See table_select.h.
#include "query/table_select.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/ascii.h"
#include "sql/ordinal.h"

namespace kalamdb::query {

using expr::ExprPtr;

Result<TableLookup> BindFromTable(const sql::TableRef& ref, const Sources& sources,
                                  const PlanOptions& options, BindScope* scope) {
  KDB_ASSIGN_OR_RETURN(TableLookup from, OnlyTable(FindReadable(sources, ref.schema, ref.table,
                                                                options.default_ns, options.reader))
                                             .At(ref.location));
  scope->schema = &from.schema();
  scope->ns = from.table ? std::string_view(from.table->ns) : from.virtual_table->ns();
  // The name as it was written: a table may have aliases.
  scope->table = ref.table;
  scope->alias = ref.alias;
  return from;
}

Status BindScanPredicate(const sql::Expr* where, BindScope scope, ScanSpec* scan) {
  if (where != nullptr) {
    scope.mentions_deleted = &scan->include_deleted;
    KDB_ASSIGN_OR_RETURN(scan->predicate, BindExpr(*where, scope));
    KDB_RETURN_IF_ERROR(CheckIsCondition(*scan->predicate, "WHERE"));
  }
  if (scan->table != nullptr) {
    scan->path = ChooseAccessPath(*scan->table, scan->predicate, scan->include_deleted);
  }
  return Status::Ok();
}

Result<ExprPtr> FindOrderOutput(const sql::Expr& ast, const std::vector<ResultColumn>& columns,
                                const std::function<ExprPtr(size_t)>& output,
                                const BindScope& scope) {
  WorkMeter* const work = scope.work;
  const auto paid_output = [&](size_t i) -> Result<ExprPtr> {
    ExprPtr e = output(i);
    if (work != nullptr && !work->Spend(e->size() * expr::kUnitsPerNode)) return work->status();
    return e;
  };
  if (ast.whole_number()) {
    KDB_ASSIGN_OR_RETURN(const size_t position, sql::Ordinal(ast, columns.size(), "ORDER BY"));
    return paid_output(position - 1);
  }
  if (ast.kind == sql::ExprKind::kLiteral) return InvalidSql("non-integer constant in ORDER BY");
  ExprPtr named;
  if (ast.kind != sql::ExprKind::kColumn || ast.path.size() != 1) return named;
  if (ast.prefers_input && scope.schema != nullptr && scope.schema->Find(ast.path[0])) return named;
  for (size_t i = 0; i < columns.size(); ++i) {
    if (!EqualsIgnoreCase(columns[i].name, ast.path[0])) continue;
    KDB_ASSIGN_OR_RETURN(const ExprPtr next, paid_output(i));
    if (named != nullptr && expr::FingerprintOf(*named) != expr::FingerprintOf(*next)) {
      return InvalidSql(fmt::format("ORDER BY \"{}\" is ambiguous", ast.path[0]));
    }
    named = next;
  }
  return named;
}

}  // namespace kalamdb::query
