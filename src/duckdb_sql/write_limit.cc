// LIMIT and OFFSET.
#include <fmt/format.h>

#include "duckdb_sql/casts.h"
#include "duckdb_sql/limit_parameters.h"
#include "duckdb_sql/planning_size.h"
#include "duckdb_sql/sql_writer.h"

namespace kalamdb::analytics {
namespace {

bool MayBeCorrelated(const Scope& around) {
  return !around.relations.empty() || (around.parent != nullptr && MayBeCorrelated(*around.parent));
}

// The column of one of the query's own tables that its ORDER BY begins with.
TableColumn FirstSortColumn(const sql::Select& select, const Scope& scope) {
  const sql::Expr& key = *select.order_by[0].expr;
  const std::vector<ScopeColumn>& outputs = *scope.level->outputs;
  const size_t position =
      key.whole_number() ? static_cast<size_t>(*key.whole_number()) : OutputPosition(key, outputs);
  std::string sql;
  if (position != 0) {
    sql = outputs[position - 1].sql;
  } else if (key.kind == sql::ExprKind::kColumn) {
    if (const auto resolved = ResolveColumn(scope, key.path); resolved.ok())
      sql = resolved->column.sql;
  }
  for (const Relation* relation : scope.relations) {
    const auto& columns = relation->columns;
    const auto found = std::ranges::find(columns, sql, &ScopeColumn::sql);
    if (relation->scan >= 0 && found != columns.end())
      return {relation, static_cast<size_t>(found - columns.begin())};
  }
  return {};
}

// The call, if the query is SELECT min(column) or max(column), which needs one row of an order.
const sql::Expr* OnlyExtreme(const sql::Select& select) {
  if (select.items.size() != 1 || !select.group_by.empty() || !select.order_by.empty())
    return nullptr;
  const sql::Expr& e = *select.items[0].expr;
  const bool is_plain = e.kind == sql::ExprKind::kCall && e.args.size() == 1 &&
                        e.filter == nullptr && e.order_by.empty();
  return is_plain && (e.name == "min" || e.name == "max") ? &e : nullptr;
}

}  // namespace

Result<SqlWriter::RowCounts> SqlWriter::WriteLimit(const sql::Select& select, const Scope& scope,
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

void SqlWriter::NotePage(const sql::Select& select, const Scope& scope, Rows rows,
                         const WhereParts& where, RowCounts counts) {
  constexpr size_t kMaxPages = 8;
  const LevelState& level = *scope.level;
  // With these, a later row can change an earlier one.
  const auto has_sets = [](const sql::GroupItem& group) {
    return group.kind != sql::GroupItem::Kind::kExpr;
  };
  const sql::Expr* const extreme = OnlyExtreme(select);
  const bool has_first_rows =
      extreme != nullptr ||
      (select.limit != nullptr && !select.order_by.empty() && (level.groups || !level.aggregates));
  if (!has_first_rows || level.has_windows || !select.distinct_on.empty() ||
      std::ranges::any_of(select.group_by, has_sets) || select.having != nullptr ||
      statement_.pages.size() == kMaxPages) {
    return;
  }
  const auto [relation, ordinal] = extreme != nullptr ? FindTableColumn(scope, *extreme->args[0])
                                                      : FirstSortColumn(select, scope);
  if (!std::ranges::contains(scope.relations, relation) || relation->nullable) return;
  const auto scan = static_cast<size_t>(relation->scan);
  const ScanSource& source = statement_.scans[scan];
  const catalog::TableInfo* const table = source.lookup.table.get();
  if (table == nullptr || table->kind == TableKind::kStream || !table->schema->primary_key() ||
      where.scans.size() > where.scans.count(relation->scan) ||
      (where.by_outer_row && where.by_outer_row->to.scan != scan) ||
      (source.spec.predicate != nullptr && source.spec.predicate->changes_per_row())) {
    return;
  }

  bool may_shrink = level.groups || select.distinct || level.has_series;
  // FROM a LEFT JOIN b LEFT JOIN c gives at least one row for each of a.
  const sql::TableRef* first = select.from[0].get();
  while (first->kind == sql::TableRef::Kind::kJoin && first->join == sql::JoinKind::kLeft)
    first = first->left.get();
  may_shrink |= select.from.size() > 1 || first->kind != sql::TableRef::Kind::kTable;
  // The first rows would seldom be enough for a join with some rows of another table.
  const auto filters = [&, own = relation](const Relation* other) {
    return other != own && !other->nullable && other->scan >= 0 &&
           statement_.scans[static_cast<size_t>(other->scan)].spec.predicate != nullptr;
  };
  if (may_shrink && (rows != Rows::kResult || extreme != nullptr ||
                     std::ranges::any_of(scope.relations, filters)))
    return;
  const query::SortKey key =
      extreme != nullptr
          ? query::SortKey{.descending = extreme->name == "max", .nulls_first = false}
          : query::SortKey::Of(select.order_by[0]);
  if (extreme != nullptr) counts = {.limit = "1"};
  if (where.by_outer_row)
    statement_.scans[where.by_outer_row->from.scan].has_page_for_each_row = true;
  statement_.pages.push_back({.column = {scan, ordinal},
                              .key = key,
                              .limit = std::move(counts.limit),
                              .offset = std::move(counts.offset),
                              .may_shrink = may_shrink,
                              .for_each = where.by_outer_row});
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
