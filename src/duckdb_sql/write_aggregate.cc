// Calls of aggregates and window functions.
#include <utility>

#include "binder/expr_binder.h"
#include "binder/written_number.h"
#include "duckdb_sql/aggregate_spelling.h"
#include "duckdb_sql/casts.h"
#include "duckdb_sql/evaluated_calls.h"
#include "duckdb_sql/own_functions.h"
#include "duckdb_sql/repeated_operands.h"
#include "duckdb_sql/sql_writer.h"
#include "scan/sort.h"
#include "sql/expr_children.h"

namespace kalamdb::analytics {
namespace {

// Whether the aggregate keeps values in its own arrays or tables, which DuckDB does not count.
bool KeepsValues(std::string_view aggregate) {
  return aggregate == "median" || aggregate == "mode" || aggregate == "percentile_cont" ||
         aggregate == "percentile_disc";
}

// Whether the result shows the order of the rows, and the call names none.
bool ListsRowsAsTheyCome(const sql::Expr& call) {
  return (CollectsJson(call.name) || IsOneOf(call.name, {"array_agg", "string_agg"})) &&
         call.order_by.empty() && !call.distinct && call.over == nullptr;
}

// Windows of them, and of DISTINCT ones, keep a sorted tree of all rows, built in one piece.
constexpr int kWindowWeight = 16;

std::string OnlyIf(std::string_view condition, const Fragment& value) {
  return fmt::format("(CASE WHEN {} THEN {} END)", condition, value.sql);
}

// An aggregate that names only columns of an outer query belongs to that query. DuckDB 1.4.4 moves
// only a plain call there safely. `before`: the uses before the call was written.
Status AssignToLevel(const sql::Expr& call, const Scope& scope, const ColumnUses& before) {
  if (call.over != nullptr) return {};
  const ColumnUses after = CountColumnUses(scope);
  if (after.own != before.own || after.outer == before.outer) {
    if (scope.level != nullptr) scope.level->own_aggregates = true;
    return {};
  }
  for (const Scope* outer = scope.parent; outer != nullptr; outer = outer->parent) {
    if (outer->level != nullptr) outer->level->lends_aggregates = true;
  }
  if (call.filter == nullptr && call.order_by.empty() && !HasSubquery(call)) return {};
  return NotImplemented(
      "an aggregate over columns of an outer query takes no FILTER, ORDER BY or subquery");
}

Status CheckClauses(const sql::Expr& e, const expr::FunctionInfo& function, const Scope& scope) {
  if (function.duckdb.empty()) {
    return NotImplemented(fmt::format("Function '{}' is not available", e.name));
  }
  if (function.kind == expr::FunctionKind::kWindow && e.over == nullptr) {
    return InvalidSql(fmt::format("window function '{}' requires an OVER clause", e.name));
  }
  // PostgreSQL has neither. DuckDB 1.4.4 divides by zero in the first, and is quadratic in the
  // second.
  if (function.kind == expr::FunctionKind::kWindow && (e.distinct || !e.order_by.empty())) {
    return NotImplemented(
        fmt::format("window function '{}' takes no DISTINCT or ORDER BY in its arguments", e.name));
  }
  if (function.kind == expr::FunctionKind::kWindow && e.filter != nullptr) {
    return NotImplemented(fmt::format("window function '{}' takes no FILTER", e.name));
  }
  if (e.within_group && !IsOneOf(e.name, {"percentile_cont", "percentile_disc", "mode"})) {
    return InvalidSql(fmt::format("'{}' takes no WITHIN GROUP", e.name));
  }
  if (e.over != nullptr && (e.distinct || !e.order_by.empty()) && ExcludesRows(e, scope)) {
    return NotImplemented("an aggregate with DISTINCT or ORDER BY takes no frame with EXCLUDE");
  }
  return {};
}

// DuckDB also computes an aggregate's operands for the rows that its filter excludes. This gives
// `value` in a form that is computed only where `filter` holds. An empty filter changes nothing.
std::string Guarded(std::string_view filter, const Fragment& value, const sql::Expr& written) {
  if (filter.empty()) return value.sql;
  if (!NamesColumns(written) && !IsVolatile(written) && !query::ContainsAggregate(written)) {
    return value.sql;
  }
  return OnlyIf(filter, value);
}

// Key and value of the JSON aggregates as JSON texts, by our own TO_JSON.
void WriteJsonArguments(const sql::Expr& call, Args* args) {
  const DataType text = DataType::Of(TypeKind::kText);
  const auto as_json = [&](const Fragment& arg) {
    return EvaluatedCall(WithMarks("to_json", {&call}, {arg}), {AsArgument(arg)}, text,
                         std::vector<size_t>(HoldsJson(arg) ? 1 : 0, 0));
  };
  Fragment& value = args->back();
  value = Fragment::Of(fmt::format("coalesce({}, 'null')", as_json(ForJson(value))), text);
  if (args->size() < 2) return;
  Fragment& key = args->front();
  key = Fragment::Of(fmt::format("coalesce({}, error('field name must not be null'))",
                                 as_json(Cast(key, text, false))),
                     text);
}

}  // namespace

Result<Args> SqlWriter::WriteAggregateArguments(const sql::Expr& e,
                                                const expr::FunctionInfo& function,
                                                const Scope& scope) {
  KDB_ASSIGN_OR_RETURN(Args args, WriteArgs(e.args, scope));
  if (e.name == "mode" && e.over != nullptr && !args.empty() && args[0].Is(TypeKind::kList)) {
    return NotImplemented("mode of arrays takes no OVER");  // it could not be interrupted
  }
  if (e.name == "string_agg" && args[0].Is(TypeKind::kBytes)) {
    return NotImplemented("string_agg of BYTES: join encode(x, 'hex'), and decode the result");
  }
  const bool shifts = e.name == "lag" || e.name == "lead";
  // An INTEGER, as in PostgreSQL. DuckDB 1.4.4 corrupts its memory if it is the lowest BIGINT.
  if (shifts && args.size() >= 2) args[1].sql = fmt::format("CAST({} AS INTEGER)", args[1].sql);
  if (shifts && args.size() == 3) {
    // The default and the value have one type.
    const std::vector<const sql::Expr*> asts{e.args[0].get(), e.args[2].get()};
    Args results{args[0], args[2]};
    Unify(asts, &results);
    KDB_ASSIGN_OR_RETURN(const std::optional<DataType> common, CastToCommonType(asts, &results));
    if (results[0].type && !results[1].type) {
      // DuckDB casts the default to the type of the value.
      results[1].sql = Unrounded(results[1].sql, *results[0].type, "the default of " + e.name);
    }
    for (Fragment& result : results) {
      if (common && result.type != common) result = Cast(result, *common, false);
    }
    args[0] = std::move(results[0]);
    args[2] = std::move(results[1]);
  }
  if (function.duckdb.starts_with("approx_quantile") && args[0].Is(TypeKind::kDecimal)) {
    // DuckDB would answer with the digits of the number, without its point.
    args[0] = Cast(args[0], DataType::Of(TypeKind::kDouble), false);
  }
  // What steers an aggregate (a quantile) is a constant as it is written; DuckDB gives it the type
  // it wants.
  for (size_t i = 1; i < args.size(); ++i) {
    std::string spelling = query::FractionSpelling(*e.args[i]);
    if (!spelling.empty() && function.kind == expr::FunctionKind::kAggregate) {
      args[i].sql = "(" + spelling + ")";
    }
  }
  if (e.distinct && e.over != nullptr && !args.empty()) {
    // DuckDB looks at the filter of these only when it has sorted all values.
    args[0].sql = OnlyIf(fmt::format("{}({})", kKeepFunction, kWindowWeight), args[0]);
  }
  // To count distinct texts, DuckDB keeps all of them in memory. Their hashes give the same count
  // with less memory. Two hashes are combined, so that nobody can construct a collision.
  if (e.distinct && e.over == nullptr && e.order_by.empty() && e.name == "count" &&
      args.size() == 1 && (args[0].Is(TypeKind::kText) || args[0].Is(TypeKind::kBytes)) &&
      MayRepeat(args[0].sql, *e.args[0])) {
    args[0].sql = fmt::format("xor(md5_number({0}), CAST(hash({0}) AS UHUGEINT))", args[0].sql);
  }
  if (CollectsJson(e.name)) WriteJsonArguments(e, &args);
  return args;
}

// name([DISTINCT] args [ORDER BY ...]) [WITHIN GROUP (...)] [FILTER (...)] [OVER ...]
Result<Fragment> SqlWriter::WriteAggregate(const sql::Expr& e, const expr::FunctionInfo& function,
                                           const Scope& scope) {
  KDB_RETURN_IF_ERROR(CheckClauses(e, function, scope));
  if (e.over == nullptr && scope.level != nullptr) {
    if (scope.level->in_where)
      return InvalidSql("aggregate functions are not allowed in WHERE", Reason::kGrouping);
    scope.level->aggregates = true;
  }
  const ColumnUses uses = CountColumnUses(scope);
  KDB_ASSIGN_OR_RETURN(Args args, WriteAggregateArguments(e, function, scope));
  std::string filter, guard;
  if (e.filter != nullptr) {
    KDB_ASSIGN_OR_RETURN(Fragment written, WriteExpr(*e.filter, scope));
    filter = std::move(written.sql);
    // A random filter cannot be repeated. With DISTINCT the arguments must equal the keys of
    // ORDER BY, and DuckDB finds two copies of some filters unequal.
    if (!IsVolatile(*e.filter) && (!e.distinct || e.order_by.empty())) guard = filter;
    for (size_t i = 0; i < args.size(); ++i) {
      if (!args[i].column) args[i].sql = Guarded(guard, args[i], *e.args[i]);
    }
  }
  if (e.name == "string_agg" && args.size() == 2 && !args[1].text_value) {
    if (sql::AnyNode(*e.args[1], [](const sql::Expr& part) {
          return part.kind == sql::ExprKind::kColumn || part.subquery != nullptr;
        })) {
      return NotImplemented(
          "string_agg with a delimiter that is not constant: write string_agg(delimiter || value, "
          "'')");
    }
    // No delimiter is an empty one.
    args[1].sql = fmt::format("coalesce({}, '')", args[1].sql);
  }
  const bool percentile = e.name.starts_with("percentile_") && e.within_group &&
                          e.order_by.size() == 1 && args.size() == 1;
  KDB_ASSIGN_OR_RETURN(std::vector<OrderKey> order,
                       percentile ? WritePercentileOrder(e, scope, guard, &args[0])
                                  : WriteOrderKeys(e.order_by, scope, guard));
  KDB_RETURN_IF_ERROR(AssignToLevel(e, scope, uses));
  if (ListsRowsAsTheyCome(e) && scope.level != nullptr && CountColumnUses(scope).own != uses.own)
    order = OrderKey::Of(scope.level->input_order);
  // The key that WriteOver adds counts only for a call without an order of its own.
  if (!order.empty() && !e.within_group && JoinsWholePartition(e, scope))
    order.push_back({.sql = fmt::format("{}()", kPositionFunction)});
  if (KeepsValues(e.name)) {
    filter += fmt::format("{}{}({})", filter.empty() ? "" : " AND ", kKeepFunction,
                          e.over != nullptr ? kWindowWeight : 1);
  }
  std::string behind;
  if (!filter.empty()) behind += " FILTER (WHERE " + filter + ")";
  if (e.over != nullptr) {
    KDB_ASSIGN_OR_RETURN(std::string over, WriteOver(e, scope));
    behind += " OVER " + over;
  }
  if (e.name == "count") tainted_ = false;  // a count reveals nothing about the values
  return SpellAggregate({e, function, std::move(args), std::move(order), std::move(behind),
                         e.over == nullptr && MayBeGrouped(scope)});
}

// DuckDB turns a subquery that uses columns of a query around it into a grouping by them.
bool SqlWriter::MayBeGrouped(const Scope& scope) {
  if (scope.level != nullptr && scope.level->groups) return true;
  const Scope* outer = scope.parent;
  while (outer != nullptr && outer->relations.empty()) outer = outer->parent;
  if (outer == nullptr || !may_correlate_) return false;
  assumed_correlation_ = true;
  return true;
}

Result<std::vector<OrderKey>> SqlWriter::WriteOrderKeys(const std::vector<sql::OrderItem>& order,
                                                        const Scope& scope,
                                                        std::string_view guard) {
  std::vector<OrderKey> keys;
  for (const sql::OrderItem& item : order) {
    OrderKey& key = keys.emplace_back(OrderKey::Of(item));
    KDB_ASSIGN_OR_RETURN(key.value, WriteExpr(*item.expr, scope));
    key.value.sql = ForAnything(key.value.sql);
    key.sql = Guarded(guard, key.value, *item.expr);
  }
  return keys;
}

Result<std::vector<OrderKey>> SqlWriter::WritePercentileOrder(const sql::Expr& call,
                                                              const Scope& scope,
                                                              std::string_view guard,
                                                              Fragment* fraction) {
  const sql::OrderItem& item = call.order_by[0];
  OrderKey key = OrderKey::Of(item);
  KDB_ASSIGN_OR_RETURN(key.value, WriteExpr(*item.expr, scope));
  // DuckDB cuts a value between two decimals to their scale.
  if (call.name == "percentile_cont" && key.value.Is(TypeKind::kDecimal)) {
    key.value = Cast(key.value, DataType::Of(TypeKind::kDouble), false);
  }
  key.sql = Guarded(guard, key.value, *item.expr);
  const sql::Expr& written = *call.args[0];
  if (fraction->text_value) fraction->sql = fmt::format("CAST({} AS DOUBLE)", fraction->sql);
  // DuckDB refuses a fraction that is NULL, as every parameter is while a statement is described.
  if (written.kind != sql::ExprKind::kLiteral && IsConstant(written) &&
      !fraction->Is(TypeKind::kList)) {
    key.sql = fmt::format("(CASE WHEN {} IS NOT NULL THEN {} END)", fraction->sql, key.sql);
    fraction->sql = fmt::format("coalesce({}, 0.5)", fraction->sql);
  }
  // DuckDB 1.4.4 fails internally at an array that is NULL, and refuses a NULL within one.
  if (fraction->Is(TypeKind::kList))
    fraction->sql = fmt::format("coalesce({}, [NULL])", fraction->sql);
  // DuckDB notes DESC in the sign of the fraction, and 0 has none.
  const bool text = fraction->Is(TypeKind::kText);
  const bool number = fraction->type && IsNumeric(fraction->type->kind);
  const bool may_be_zero =
      text || written.kind != sql::ExprKind::kLiteral || IsZeroLiteral(written);
  const auto above_zero = [](const std::string& sql) {
    return fmt::format("coalesce(nullif({0}, 0), {0} * 0 + 1e-300)",
                       fmt::format("CAST({} AS DOUBLE)", sql));
  };
  if (item.descending && fraction->Is(TypeKind::kList)) {
    fraction->sql = fmt::format("list_transform({}, lambda kdb_fraction: {})", fraction->sql,
                                above_zero("kdb_fraction"));
  } else if (item.descending && may_be_zero && (text || number) &&
             MayRepeat(fraction->sql, written)) {
    fraction->sql = above_zero(fraction->sql);
  }
  return std::vector{std::move(key)};
}

}  // namespace kalamdb::analytics
