// LIMIT and OFFSET.
#include <fmt/format.h>

#include "duckdb_sql/casts.h"
#include "duckdb_sql/marks.h"
#include "duckdb_sql/planning_size.h"
#include "duckdb_sql/sql_writer.h"

namespace kalamdb::analytics {
namespace {

bool MayBeCorrelated(const Scope& around) {
  return !around.relations.empty() || (around.parent != nullptr && MayBeCorrelated(*around.parent));
}

}  // namespace

Result<RowCounts> SqlWriter::WriteLimit(const sql::Select& select, const Scope& scope,
                                        std::string* sql) {
  RowCounts counts;
  if (select.limit != nullptr) {
    KDB_ASSIGN_OR_RETURN(counts.limit, WriteRowCount(*select.limit, kMostRows, scope));
    *sql += " LIMIT " + counts.limit;
    // The mark may become a subquery, which DuckDB refuses in the other cases.
    if (!select.order_by.empty() && select.set_op == sql::SetOp::kNone && !MayBeCorrelated(scope))
      *sql += kEndOfOrderedLimit;
  }
  if (select.offset != nullptr) {
    KDB_ASSIGN_OR_RETURN(counts.offset, WriteRowCount(*select.offset, 0, scope));
    *sql += " OFFSET " + counts.offset;
  }
  return counts;
}

Result<std::string> SqlWriter::WriteRowCount(const sql::Expr& e, int64_t for_null,
                                             const Scope& scope) {
  // DuckDB adds the two in a correlated subquery, and gives no rows if that overflows.
  const sql::Expr* bare = &e;
  while (bare->kind == sql::ExprKind::kCast && bare->type.kind == TypeKind::kBigInt)
    bare = bare->args[0].get();
  if (bare->whole_number() > kMostRows) return fmt::to_string(kMostRows);
  const sql::Expr* param = bare;
  while (param->kind == sql::ExprKind::kCast && IsInteger(param->type.kind))
    param = param->args[0].get();
  if (const auto index = static_cast<size_t>(param->number - 1);
      param->kind == sql::ExprKind::kParam && index < options_.params.size() &&
      options_.params[index].kind != TypeKind::kNull) {
    return LimitParameter(index, for_null);
  }
  // No columns here: only what surrounds the query.
  KDB_ASSIGN_OR_RETURN(Fragment count, WriteExpr(e, scope));
  if (bare->whole_number() >= 0) return std::move(count.sql);
  // NULL means no limit, or no offset.
  return fmt::format("least(coalesce({}, {}), {})",
                     Cast(count, DataType::Of(TypeKind::kBigInt), false).sql, for_null, kMostRows);
}

}  // namespace kalamdb::analytics
