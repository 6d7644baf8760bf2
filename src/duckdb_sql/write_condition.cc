// Conditions: what WHERE and ON leave to DuckDB, and the order in which operands of AND and OR are looked at.
#include <utility>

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

// Whether a condition compares columns of one table with those of another.
bool JoinsTwo(const sql::Expr& conjunct, const Scope& scope) {
  if (conjunct.kind != sql::ExprKind::kOperator || conjunct.args.size() != 2) return false;
  const bool comparison = conjunct.name == "=" || IsInequality(conjunct.name);
  std::string left, right;
  return comparison && OfOneRelation(*conjunct.args[0], scope, &left) &&
         OfOneRelation(*conjunct.args[1], scope, &right) && !left.empty() && !right.empty() &&
         left != right;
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
    const int scan = planner_.PushDown(*conjunct, scope, candidates);
    if (parts != nullptr) planner_.NoteWherePart(*conjunct, scan, scope, parts);
    if (scan >= 0 && !statement_.scans[static_cast<size_t>(scan)].cold) continue;
    KDB_ASSIGN_OR_RETURN(Fragment written, WriteFilter(*conjunct, scope));
    if (written.type && !written.text_value) {
      KDB_RETURN_IF_ERROR(
          query::CheckIsCondition(*expr::MakeColumn(0, *written.type), "A condition"));
    }
    planner_.NoteSemiJoins(*conjunct, written, scope, candidates);
    planner_.NoteRangeJoins(*conjunct, scope, candidates);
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

}  // namespace kalamdb::analytics
