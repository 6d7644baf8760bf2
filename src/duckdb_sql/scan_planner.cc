#include "duckdb_sql/scan_planner.h"

#include <algorithm>
#include <utility>

#include "base/ascii.h"
#include "query/row_plan.h"
#include "scan/ranking.h"
#include "sql/expr_children.h"

namespace kalamdb::analytics {
namespace {

// The scan whose columns are all that `expr` names; false when there are several, none, or
// subqueries.
bool SingleScan(const sql::Expr& e, const Scope& scope, int* scan) {
  if (e.kind == sql::ExprKind::kSubquery || e.kind == sql::ExprKind::kStar || e.over != nullptr ||
      e.filter != nullptr || e.within_group || !e.order_by.empty()) {
    return false;
  }
  if (e.kind == sql::ExprKind::kColumn) {
    Result<ResolvedColumn> resolved = ResolveColumn(scope, e.path);
    if (!resolved.ok() || !resolved->local || resolved->column.scan < 0) return false;
    if (*scan >= 0 && *scan != resolved->column.scan) return false;
    *scan = resolved->column.scan;
    return true;
  }
  return sql::AllChildren(e,
                          [&](const sql::Expr& child) { return SingleScan(child, scope, scan); });
}

// The table of this query or an outer one whose columns are all that `e` names, as they are stored.
// False: there are several, or subqueries.
bool SingleTable(const sql::Expr& e, const Scope& scope, const Relation** table) {
  if (e.kind == sql::ExprKind::kSubquery) return false;
  if (e.kind != sql::ExprKind::kColumn) {
    return sql::AllChildren(
        e, [&](const sql::Expr& child) { return SingleTable(child, scope, table); });
  }
  const Relation* const found = FindTableColumn(scope, e).relation;
  if (found == nullptr || found->renamed || (*table != nullptr && *table != found)) return false;
  *table = found;
  // Grouping sets turn columns of an outer query into NULL.
  const Result<ResolvedColumn> column = ResolveColumn(scope, e.path);
  return column.ok() && (column->local || (column->level != nullptr && !column->level->groups));
}

// `conjunct`, if it is an equality of a column of an outer query with one of this query.
std::optional<SemiJoin> OuterEquality(const sql::Expr& conjunct, const Scope& scope) {
  if (conjunct.kind != sql::ExprKind::kOperator || conjunct.name != "=" ||
      conjunct.args.size() != 2)
    return std::nullopt;
  EqualSide own = EqualSide::Of(FindTableColumn(scope, *conjunct.args[0]), scope.relations);
  EqualSide outer = EqualSide::Of(FindTableColumn(scope, *conjunct.args[1]), scope.relations);
  if (!own.column || !outer.column || own.droppable == outer.droppable) return std::nullopt;
  if (outer.droppable) std::swap(own, outer);
  return SemiJoin{*outer.column, *own.column};
}

// Whether both columns are of stored tables, and their values are equal only if their keys are.
bool CanSemiJoin(const SemiJoin& join, const std::vector<ScanSource>& scans) {
  if (join.from.scan == join.to.scan || scans[join.from.scan].lookup.table == nullptr ||
      scans[join.to.scan].lookup.table == nullptr) {
    return false;
  }
  const TypeKind from = join.from.TypeIn(scans).kind, to = join.to.TypeIn(scans).kind;
  if (IsInteger(from)) return IsInteger(to);
  return from == to && (from == TypeKind::kText || from == TypeKind::kUuid);
}

// The column of one of the query's own tables that its ORDER BY begins with.
TableColumn FirstSortColumn(const sql::Select& select, const Scope& scope) {
  const sql::Expr& key = *select.order_by[0].expr;
  const std::vector<ScopeColumn>& outputs = *scope.level->outputs;
  const Result<size_t> position = OrderedOutputPosition(key, "ORDER BY", &scope, outputs);
  std::string sql;
  if (position.ok() && *position != 0) {
    sql = outputs[*position - 1].sql;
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

bool IsInequality(std::string_view op) { return IsOneOf(op, {"<", "<=", ">", ">="}); }

Result<expr::ExprPtr> ScanPlanner::BindTo(const Relation& table, const sql::Expr& e,
                                          bool* mentions_deleted) {
  query::BindScope bind = query::BindScope::Of(options_);
  bind.schema = &statement_.scans[static_cast<size_t>(table.scan)].schema();
  bind.ns = table.ns;
  bind.table = table.table;
  if (table.aliased) bind.alias = table.alias;
  bind.mentions_deleted = mentions_deleted;
  return query::BindExpr(e, bind);
}

int ScanPlanner::PushDown(const sql::Expr& conjunct, const Scope& scope,
                          const std::vector<Relation*>& candidates) {
  int scan = -1;
  if (!SingleScan(conjunct, scope, &scan) || scan < 0) return -1;
  const Relation* target = nullptr;
  for (const Relation* relation : candidates) {
    if (relation->scan == scan) target = relation;
  }
  if (target == nullptr || target->renamed) return -1;
  ScanSource& source = statement_.scans[static_cast<size_t>(scan)];
  bool mentions_deleted = false;
  // What the row engine does not take is left to DuckDB, which also reports what is wrong with it.
  Result<expr::ExprPtr> bound = BindTo(*target, conjunct, &mentions_deleted);
  if (!bound.ok() || (*bound)->type().kind != TypeKind::kBoolean) return -1;
  // With segments DuckDB tests the condition too, and random() would choose twice.
  if (source.cold && (*bound)->changes_per_row()) return -1;
  Result<expr::ExprPtr> both = expr::Both(source.spec.predicate, bound.Take());
  if (!both.ok()) return -1;
  source.spec.predicate = both.Take();
  source.spec.include_deleted |= mentions_deleted;
  return scan;
}

void ScanPlanner::NoteSemiJoins(const sql::Expr& conjunct, const Fragment& written,
                                const Scope& scope, const std::vector<Relation*>& candidates) {
  const auto side = [&](size_t i) {
    return EqualSide::Of(FindTableColumn(scope, *conjunct.args[i]), candidates);
  };
  if (conjunct.kind == sql::ExprKind::kOperator && conjunct.name == "=" &&
      conjunct.args.size() == 2) {
    NoteSemiJoins(side(0), side(1));
  } else if (conjunct.kind == sql::ExprKind::kSubquery && written.listed.column) {
    NoteSemiJoins(side(0), written.listed);
  }
}

void ScanPlanner::NoteSemiJoins(const EqualSide& a, const EqualSide& b) {
  constexpr size_t kMaxSemiJoins = 64;
  if (!a.column || !b.column) return;
  for (const auto& [from, to] : {std::pair(a, b), std::pair(b, a)}) {
    const SemiJoin join{*from.column, *to.column};
    std::vector<SemiJoin>& joins = statement_.semi_joins;
    if (!to.droppable || joins.size() == kMaxSemiJoins || std::ranges::contains(joins, join))
      continue;
    if (CanSemiJoin(join, statement_.scans)) joins.push_back(join);
  }
}

void ScanPlanner::NoteRangeJoins(const sql::Expr& conjunct, const Scope& scope,
                                 const std::vector<Relation*>& candidates) {
  constexpr size_t kMaxRangeJoins = 8;
  if (conjunct.kind != sql::ExprKind::kOperator || conjunct.args.size() != 2 ||
      !IsInequality(conjunct.name)) {
    return;
  }
  for (size_t side = 0; side < 2 && statement_.range_joins.size() < kMaxRangeJoins; ++side) {
    const EqualSide to = EqualSide::Of(FindTableColumn(scope, *conjunct.args[side]), candidates);
    const sql::Expr& other = *conjunct.args[1 - side];
    const Relation* from = nullptr;
    if (!to.droppable || !SingleTable(other, scope, &from) || from == nullptr) continue;
    bool mentions_deleted = false;
    Result<expr::ExprPtr> bound = BindTo(*from, other, &mentions_deleted);
    if (!bound.ok() || (*bound)->changes_per_row()) continue;
    statement_.range_joins.push_back({.to = *to.column,
                                      .above = conjunct.name.starts_with('>') == (side == 0),
                                      .inclusive = conjunct.name.ends_with('='),
                                      .from = static_cast<size_t>(from->scan),
                                      .bound = bound.Take()});
  }
}

void ScanPlanner::NotePage(const sql::Select& select, const Scope& scope, bool is_result,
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
  if (may_shrink &&
      (!is_result || extreme != nullptr || std::ranges::any_of(scope.relations, filters)))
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

void ScanPlanner::RankScan(const sql::Select& select, const Scope& scope,
                           const std::string& default_ns) {
  if (select.limit == nullptr || select.order_by.empty() || scope.relations.size() != 1 ||
      scope.relations[0]->scan < 0) {
    return;
  }
  ScanSource& source = statement_.scans[static_cast<size_t>(scope.relations[0]->scan)];
  if (source.lookup.table == nullptr || !query::CanRank(*source.lookup.table)) return;
  query::PlanOptions options = options_;
  options.default_ns = default_ns;
  const Result<query::RowPlanPtr> plan = query::PlanRowSelect(select, sources_, options);
  if (!plan.ok()) return;
  const query::ScanSpec& scan = (*plan)->scan();
  if (scan.ranking != nullptr && scan.table == source.lookup.table) source.spec = scan;
}

void ScanPlanner::NoteWherePart(const sql::Expr& conjunct, int scan, const Scope& scope,
                                WhereParts* parts) const {
  const std::optional<SemiJoin> join =
      parts->by_outer_row ? std::nullopt : OuterEquality(conjunct, scope);
  if (join && CanSemiJoin(*join, statement_.scans)) {
    parts->by_outer_row = join;
  } else {
    parts->scans.insert(scan);
  }
}

void ScanPlanner::ChooseAccessPaths() {
  for (ScanSource& scan : statement_.scans) {
    if (scan.lookup.table == nullptr) continue;
    scan.spec.table = scan.lookup.table;
    scan.spec.path =
        query::ChooseAccessPath(*scan.lookup.table, scan.spec.predicate, scan.spec.include_deleted);
  }
}

}  // namespace kalamdb::analytics
