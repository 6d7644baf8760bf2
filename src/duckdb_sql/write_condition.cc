// Conditions: what WHERE and ON leave to DuckDB, what is taken out of them and evaluated while a
// table is scanned, and the order in which operands of AND and OR are looked at.
#include <utility>

#include "base/ascii.h"
#include "duckdb_sql/repeated_operands.h"
#include "duckdb_sql/sql_writer.h"
#include "sql/expr_children.h"

namespace kalamdb::analytics {
namespace {

void SplitAnd(const sql::Expr& e, std::vector<const sql::Expr*>* out) {
  if (e.kind == sql::ExprKind::kOperator && e.name == "and") {
    for (const sql::ExprPtr& arg : e.args) SplitAnd(*arg, out);
    return;
  }
  out->push_back(&e);
}

// Whether `e` names columns of one relation only, whose name is kept in `relation`.
bool OfOneRelation(const sql::Expr& e, const Scope& scope, std::string* relation) {
  if (e.kind == sql::ExprKind::kSubquery) return false;
  if (e.kind == sql::ExprKind::kColumn) {
    const Result<ResolvedColumn> resolved = ResolveColumn(scope, e.path);
    if (!resolved.ok() || !resolved->local) return false;
    // "t"."c"
    const std::string name = resolved->column.sql.substr(0, resolved->column.sql.find("\".\""));
    if (!relation->empty() && *relation != name) return false;
    *relation = name;
    return true;
  }
  return sql::AllChildren(
      e, [&](const sql::Expr& child) { return OfOneRelation(child, scope, relation); });
}

bool IsInequality(std::string_view op) { return IsOneOf(op, {"<", "<=", ">", ">="}); }

// Whether a condition compares columns of one table with those of another.
bool JoinsTwo(const sql::Expr& conjunct, const Scope& scope) {
  if (conjunct.kind != sql::ExprKind::kOperator || conjunct.args.size() != 2) return false;
  const bool comparison = conjunct.name == "=" || IsInequality(conjunct.name);
  std::string left, right;
  return comparison && OfOneRelation(*conjunct.args[0], scope, &left) &&
         OfOneRelation(*conjunct.args[1], scope, &right) && !left.empty() && !right.empty() &&
         left != right;
}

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

bool MayFail(const sql::Expr& e) {
  static constexpr std::string_view kSafe[] = {"and",
                                               "or",
                                               "not",
                                               "=",
                                               "<>",
                                               "<",
                                               "<=",
                                               ">",
                                               ">=",
                                               "in",
                                               "between",
                                               "is distinct from",
                                               "is not distinct from",
                                               "is null",
                                               "is not null",
                                               "is true",
                                               "is not true",
                                               "is false",
                                               "is not false",
                                               "like",
                                               "ilike",
                                               "lower",
                                               "upper"};
  switch (e.kind) {
    case sql::ExprKind::kLiteral:
    case sql::ExprKind::kParam:
    case sql::ExprKind::kColumn:
    case sql::ExprKind::kSubquery:  // it has been answered when its result is used
      return false;
    case sql::ExprKind::kCall:
      if (const expr::FunctionInfo* function = expr::FindFunction(e.name);
          function != nullptr && (function->kind == expr::FunctionKind::kAggregate ||
                                  function->kind == expr::FunctionKind::kWindow)) {
        return false;  // as a subquery
      }
      if (expr::ResultRuleOf(e.name).unifies()) break;
      [[fallthrough]];
    case sql::ExprKind::kOperator:
      if (std::find(std::begin(kSafe), std::end(kSafe), e.name) == std::end(kSafe)) return true;
      break;
    case sql::ExprKind::kCase:
      break;
    default:
      return true;
  }
  return sql::AnyChild(e, MayFail);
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

}  // namespace

// AND and OR go from left to right, and no further once the result is settled. DuckDB evaluates all
// operands, for all rows.
Fragment SqlWriter::WriteJunction(bool conjunction, const sql::Expr& e, const Args& args,
                                  const Scope& scope) {
  const std::string_view word = conjunction ? "AND" : "OR";
  RepeatedOperands operands(e, scope);
  std::string sql;
  bool fails = false;  // what is in `sql`
  // DuckDB takes `a = b OR (a IS NULL AND b IS NULL)` for IS NOT DISTINCT FROM, which is false where
  // that is NULL (duckdb#23685). In a filter it may, and then joins by it.
  const auto is_null_test = [](const sql::ExprPtr& arg) {
    return arg->kind == sql::ExprKind::kOperator && arg->name == "is null";
  };
  const bool has_pair = conjunction && std::ranges::count_if(e.args, is_null_test) > 1;
  for (size_t i = args.size(); i-- > 0;) {
    const bool hidden = has_pair && is_null_test(e.args[i]) && !filters_.contains(e.args[i].get());
    const std::string one = hidden ? "(" + args[i].sql + " IS TRUE)" : args[i].sql;
    if (sql.empty()) {
      sql = one;
    } else if (!fails) {
      sql = fmt::format("{} {} {}", one, word, sql);
    } else {
      const std::string value = operands.Add(one, *e.args[i]);
      sql = operands.Wrap(fmt::format("({0} {1} (CASE WHEN {0} IS NOT {2} THEN ({3}) END))", value,
                                      word, conjunction ? "FALSE" : "TRUE", sql));
    }
    fails = fails || MayFail(*e.args[i]);
  }
  return Fragment::Of("(" + sql + ")", DataType::Of(TypeKind::kBoolean));
}

Result<Fragment> SqlWriter::WriteFilter(const sql::Expr& condition, const Scope& scope) {
  std::set<const sql::Expr*> outer = std::exchange(filters_, sql::FiltersOf(condition));
  Result<Fragment> written = WriteExpr(condition, scope);
  filters_ = std::move(outer);
  return written;
}

// DuckDB evaluates conjuncts in any order. So a conjunct that may fail is guarded, and sees only
// rows for which the others hold. If it names one table, only that table's conjuncts guard it,
// because the table is read separately. Conditions between two tables stay unguarded: DuckDB joins
// by them.
Result<std::string> SqlWriter::WriteCondition(const sql::Expr& condition, const Scope& scope,
                                              const std::vector<Relation*>& candidates,
                                              WhereParts* parts) {
  struct Conjunct {
    std::string sql, relation;  // the one that it names; empty: several or none
  };
  std::vector<const sql::Expr*> conjuncts;
  SplitAnd(condition, &conjuncts);
  std::string sql;
  const auto add = [](const std::string& one, std::string* all) {
    if (!all->empty()) *all += " AND ";
    *all += one;
  };
  std::vector<Conjunct> safe, failing;
  for (const sql::Expr* conjunct : conjuncts) {
    const int scan = PushDown(*conjunct, scope, candidates);
    if (parts != nullptr) {
      const std::optional<SemiJoin> join =
          parts->by_outer_row ? std::nullopt : OuterEquality(*conjunct, scope);
      if (join && CanSemiJoin(*join, statement_.scans)) {
        parts->by_outer_row = join;
      } else {
        parts->scans.insert(scan);
      }
    }
    if (scan >= 0 && !statement_.scans[static_cast<size_t>(scan)].cold) continue;
    KDB_ASSIGN_OR_RETURN(Fragment written, WriteFilter(*conjunct, scope));
    if (written.type && !written.text_value) {
      KDB_RETURN_IF_ERROR(
          query::CheckIsCondition(*expr::MakeColumn(0, *written.type), "A condition"));
    }
    NoteSemiJoins(*conjunct, written, scope, candidates);
    NoteRangeJoins(*conjunct, scope, candidates);
    Conjunct one{std::move(written.sql), {}};
    if (!OfOneRelation(*conjunct, scope, &one.relation)) {
      one.relation.clear();
      statement_.joins_by_range |= IsInequality(conjunct->name) || conjunct->name == "between";
      statement_.joins_by_equality |= conjunct->name == "=";
    }
    const bool fails = MayFail(*conjunct) && !JoinsTwo(*conjunct, scope);
    if (!fails) add(one.sql, &sql);
    if (fails) {
      failing.push_back(std::move(one));
    } else if (!MayFail(*conjunct) && !HasSubquery(*conjunct)) {
      safe.push_back(std::move(one));
    }
  }
  while (!failing.empty()) {
    const std::string relation = failing.front().relation;
    std::string guards, guarded;
    for (const Conjunct& one : safe) {
      if (relation.empty() || one.relation == relation) add(one.sql, &guards);
    }
    const auto same = [&](const Conjunct& one) { return one.relation == relation; };
    for (size_t i = failing.size(); i-- > 0;) {
      if (!same(failing[i])) continue;
      guarded = guarded.empty()
                    ? failing[i].sql
                    : fmt::format("(CASE WHEN {} THEN {} ELSE false END)", failing[i].sql, guarded);
    }
    std::erase_if(failing, same);
    add(guards.empty() ? guarded
                       : fmt::format("(CASE WHEN {} THEN {} ELSE false END)", guards, guarded),
        &sql);
  }
  return sql;
}

Result<expr::ExprPtr> SqlWriter::BindTo(const Relation& table, const sql::Expr& e,
                                        bool* mentions_deleted) {
  query::BindScope bind = query::BindScope::Of(options_);
  bind.schema = &statement_.scans[static_cast<size_t>(table.scan)].schema();
  bind.ns = table.ns;
  bind.table = table.table;
  if (table.aliased) bind.alias = table.alias;
  bind.mentions_deleted = mentions_deleted;
  return query::BindExpr(e, bind);
}

int SqlWriter::PushDown(const sql::Expr& conjunct, const Scope& scope,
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

void SqlWriter::NoteSemiJoins(const sql::Expr& conjunct, const Fragment& written,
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

void SqlWriter::NoteSemiJoins(const EqualSide& a, const EqualSide& b) {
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

void SqlWriter::NoteRangeJoins(const sql::Expr& conjunct, const Scope& scope,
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

}  // namespace kalamdb::analytics
