// Calls of aggregates and window functions.
#include <utility>

#include "analytics/duckdb_functions.h"
#include "analytics/sql_writer.h"
#include "binder/expr_binder.h"
#include "binder/written_number.h"
#include "sql/expr_children.h"

namespace kalamdb::analytics {
namespace {

// Whether the aggregate keeps values in its own arrays or tables, which DuckDB does not count.
bool KeepsValues(std::string_view aggregate) {
  return aggregate == "median" || aggregate == "mode" || aggregate == "percentile_cont" ||
         aggregate == "percentile_disc";
}

// Windows of them, and of DISTINCT ones, keep a sorted tree of all rows, built in one piece.
constexpr int kWindowWeight = 16;

// An aggregate that names only columns of an outer query belongs to that query. DuckDB 1.4.4 moves
// only a plain call there safely. `before`: the uses before the call was written.
Status CheckLevel(const sql::Expr& call, const Scope& scope, const ColumnUses& before) {
  const ColumnUses after = CountColumnUses(scope);
  if (call.over != nullptr || after.own != before.own || after.outer == before.outer) return {};
  if (call.filter == nullptr && call.order_by.empty() && !HasSubquery(call)) return {};
  return NotImplemented(
      "an aggregate over columns of an outer query takes no FILTER, ORDER BY or subquery");
}

bool CollectsJson(std::string_view aggregate) {
  return aggregate == "json_agg" || aggregate == "jsonb_agg" || aggregate == "json_object_agg" ||
         aggregate == "jsonb_object_agg";
}

// The parenthesis that closes the one at `open`.
size_t Closing(std::string_view text, size_t open) {
  int depth = 0;
  bool quoted = false;
  for (size_t i = open; i < text.size(); ++i) {
    if (text[i] == '\'') quoted = !quoted;
    if (quoted) continue;
    if (text[i] == '(') ++depth;
    if (text[i] == ')' && --depth == 0) return i;
  }
  return std::string_view::npos;
}

// DuckDB has no such sum. PostgreSQL adds up months, days and microseconds, each by themselves.
std::string SumOfIntervals(std::string_view value, std::string_view behind) {
  return fmt::format(
      "(to_months(CAST(sum(year({0}) * 12 + month({0})){1} AS INTEGER)) + "
      "to_days(CAST(sum(day({0})){1} AS INTEGER)) + "
      "to_microseconds(CAST(sum((hour({0}) * 60 + minute({0})) * 60000000 + microsecond({0})){1} "
      "AS BIGINT)))",
      value, behind);
}

}  // namespace

std::string Guarded(std::string_view filter, std::string sql, const sql::Expr& written) {
  const bool varies =
      NamesColumns(written) || IsVolatile(written) || query::ContainsAggregate(written);
  if (filter.empty() || !varies) return sql;
  return fmt::format("(CASE WHEN {} THEN {} END)", filter, sql);
}

void SqlWriter::WriteJsonArguments(Args* args) {
  const DataType text = DataType::Of(TypeKind::kText);
  const auto as_json = [&](const Fragment& arg) {
    if (arg.type && arg.type->kind != TypeKind::kList) {
      const std::vector<size_t> json(arg.type->kind == TypeKind::kJson ? 1 : 0, 0);
      return EvaluatedCall("to_json", {arg.sql}, text, json);
    }
    return fmt::format("CAST(to_json({}) AS VARCHAR)", arg.sql);
  };
  Fragment& value = args->back();
  value = Fragment::Of(fmt::format("coalesce({}, 'null')", as_json(value)), text);
  if (args->size() < 2) return;
  Fragment& key = args->front();
  key = Fragment::Of(fmt::format("coalesce({}, error('field name must not be null'))",
                                 as_json(Cast(key, text, false))),
                     text);
}

// name([DISTINCT] args [ORDER BY ...]) [WITHIN GROUP (...)] [FILTER (...)] [OVER ...]. A spelling
// may wrap the call that takes the arguments: what modifies the aggregate stays with that one.
Result<Fragment> SqlWriter::WriteAggregate(const sql::Expr& e, const expr::FunctionInfo& function,
                                           const Scope& scope) {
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
  if (e.over != nullptr && (e.distinct || !e.order_by.empty()) && ExcludesRows(e, scope)) {
    return NotImplemented("an aggregate with DISTINCT or ORDER BY takes no frame with EXCLUDE");
  }
  if (e.over == nullptr && scope.level != nullptr) {
    if (scope.level->in_where)
      return InvalidSql("aggregate functions are not allowed in WHERE", Reason::kGrouping);
    scope.level->aggregates = true;
  }
  const ColumnUses uses = CountColumnUses(scope);
  KDB_ASSIGN_OR_RETURN(Args args, WriteArgs(e.args, scope));
  if (e.name == "mode" && e.over != nullptr && !args.empty() && args[0].Is(TypeKind::kList)) {
    return NotImplemented("mode of arrays takes no OVER");  // it could not be interrupted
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
    for (Fragment& result : results) {
      if (common && result.type != common) result = Cast(result, *common, false);
    }
    args[0] = std::move(results[0]);
    args[2] = std::move(results[1]);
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
    args[0].sql =
        fmt::format("(CASE WHEN {}({}) THEN {} END)", kKeepFunction, kWindowWeight, args[0].sql);
  }
  // To count distinct texts, DuckDB keeps all of them in memory. Their hashes give the same count
  // with less memory. Two hashes are combined, so that nobody can construct a collision.
  if (e.distinct && e.over == nullptr && e.name == "count" && args.size() == 1 &&
      (args[0].Is(TypeKind::kText) || args[0].Is(TypeKind::kBytes)) &&
      MayRepeat(args[0].sql, *e.args[0])) {
    args[0].sql = fmt::format("xor(md5_number({0}), CAST(hash({0}) AS UHUGEINT))", args[0].sql);
  }
  const bool json = CollectsJson(e.name);
  if (json) WriteJsonArguments(&args);
  std::string filter, guard;
  if (e.filter != nullptr) {
    KDB_ASSIGN_OR_RETURN(Fragment written, WriteExpr(*e.filter, scope));
    filter = std::move(written.sql);
    // A random filter cannot be repeated, and with DISTINCT the arguments must equal the keys of
    // ORDER BY.
    if (!IsVolatile(*e.filter) && (!e.distinct || e.order_by.empty())) guard = filter;
    for (size_t i = 0; i < args.size(); ++i) {
      if (!args[i].column) args[i].sql = Guarded(guard, std::move(args[i].sql), *e.args[i]);
    }
  }
  // No delimiter is an empty one.
  if (e.name == "string_agg" && args.size() == 2 && !args[1].text_value) {
    args[1].sql = fmt::format("coalesce({}, '')", args[1].sql);
  }
  std::string ordered, behind;
  if (!e.order_by.empty()) {
    const bool percentile = e.name.starts_with("percentile_") && e.within_group &&
                            e.order_by.size() == 1 && args.size() == 1;
    KDB_ASSIGN_OR_RETURN(std::string order, percentile
                                                ? WritePercentileOrder(e, scope, guard, &args[0])
                                                : WriteOrderList(e.order_by, scope, guard));
    if (e.within_group) {
      behind += " WITHIN GROUP (" + order + ")";
    } else {
      ordered = " " + order;
    }
  }
  KDB_RETURN_IF_ERROR(CheckLevel(e, scope, uses));
  // The key that WriteOver adds counts only for a call without an order of its own.
  if (!ordered.empty() && JoinsWholePartition(e, scope))
    ordered += fmt::format(", {}()", kPositionFunction);
  std::string inside;
  for (size_t i = 0; i < args.size(); ++i) inside += (i > 0 ? ", " : "") + args[i].sql;
  if (e.distinct) inside = "DISTINCT " + inside;
  inside += ordered;
  if (KeepsValues(e.name)) {
    filter += fmt::format("{}{}({})", filter.empty() ? "" : " AND ", kKeepFunction,
                          e.over != nullptr ? kWindowWeight : 1);
  }
  if (!filter.empty()) behind += " FILTER (WHERE " + filter + ")";
  if (e.over != nullptr) {
    KDB_ASSIGN_OR_RETURN(std::string over, WriteOver(e, scope));
    behind += " OVER " + over;
  }

  std::optional<DataType> type;
  if (function.result.of_argument() && !args.empty()) type = args[0].type;
  if (json) type = DataType::Of(TypeKind::kJson);
  if (!type) type = function.result.type();
  if (type && type->kind == TypeKind::kList) type = ListType(args);
  if (e.name == "avg" && args.size() == 1 && args[0].type &&
      (IsInteger(args[0].type->kind) || IsFloating(args[0].type->kind))) {
    type = DataType::Of(TypeKind::kDouble);
  }
  if (e.name == "count") {
    tainted_ = false;  // a count reveals nothing about the values
    if (e.star) inside = "*";
    return Fragment::Of("count(" + inside + ")" + behind, DataType::Of(TypeKind::kBigInt));
  }
  if (e.name == "sum" && args.size() == 1 && args[0].interval) {
    if (e.distinct) return NotImplemented("sum(DISTINCT ...) does not take intervals");
    return Fragment::Interval(SumOfIntervals(args[0].sql, behind));
  }
  if (e.name == "sum" && args.size() == 1 && args[0].type) {
    const DataType& arg = *args[0].type;
    if (IsInteger(arg.kind)) type = DataType::Of(TypeKind::kBigInt);
    if (arg.kind == TypeKind::kFloat) {
      return Fragment::Of(fmt::format("CAST(sum({}){} AS FLOAT)", inside, behind), arg);
    }
    if (arg.kind == TypeKind::kDecimal && arg.precision > 0) {
      const int grown = std::min<int>(arg.precision + 10, kMaxDecimalPrecision);
      type = DataType::Decimal(static_cast<uint8_t>(grown), arg.scale);
      return Fragment::Of(fmt::format("CAST(sum({}){} AS DECIMAL({},{}))", inside, behind,
                                      type->precision, type->scale),
                          type);
    }
  }
  if (e.name == "median" && args.size() == 1 && args[0].Is(TypeKind::kDecimal) &&
      args[0].type->scale < kMaxDecimalPrecision) {
    // DuckDB's goes through doubles, and cuts the result to the scale. -0.5 counts from the top.
    const auto middle = [&](std::string_view fraction) {
      return fmt::format("CAST(quantile_disc({}, {}){} AS DECIMAL({},{}))", inside, fraction,
                         behind, kMaxDecimalPrecision, args[0].type->scale);
    };
    return Fragment::Of(fmt::format("(({} + {}) * 0.5)", middle("0.5"), middle("-0.5")),
                        DataType::Decimal(kMaxDecimalPrecision, args[0].type->scale + 1));
  }
  if (e.name == "corr" || e.name == "regr_slope" || e.name == "regr_intercept") {
    // Where all values are the same DuckDB divides by zero, and PostgreSQL says NULL.
    const auto varies = [&](size_t i) {
      return fmt::format(
          "min(CASE WHEN {1} IS NOT NULL THEN {0} END){2} < max(CASE WHEN {1} IS NOT NULL THEN {0} "
          "END){2}",
          args[i].sql, args[1 - i].sql, behind);
    };
    return Fragment::Of(
        fmt::format("(CASE WHEN {}{} THEN {}({}){} END)", varies(1),
                    e.name == "corr" ? " AND " + varies(0) : "", function.duckdb, inside, behind),
        DataType::Of(TypeKind::kDouble));
  }
  const bool spread = e.name.starts_with("stddev") || e.name.starts_with("var");
  if (spread && args[0].type && IsFloating(args[0].type->kind)) {
    // For a NaN or infinity DuckDB gives an error or no value; the result must be NaN.
    const std::string_view distinct = e.distinct ? "DISTINCT " : "";
    // A sample of one value has no spread, whatever the value is.
    const std::string several =
        function.duckdb.ends_with("_samp")
            ? fmt::format(" AND count({}{}){} > 1", distinct, args[0].sql, behind)
            : "";
    return Fragment::Of(
        fmt::format("(CASE WHEN bool_or(NOT isfinite({0})){1}{4} THEN CAST('NaN' AS DOUBLE) ELSE "
                    "{2}({3}CASE WHEN isfinite({0}) THEN {0} END){1} END)",
                    args[0].sql, behind, function.duckdb, distinct, several),
        DataType::Of(TypeKind::kDouble));
  }
  if (e.name == "avg" && args.size() == 1 && args[0].type &&
      args[0].type->kind == TypeKind::kDecimal && args[0].type->precision > 0) {
    // DuckDB averages decimals through doubles; the exact quotient is ours.
    const DataType& arg = *args[0].type;
    const auto scale =
        static_cast<uint8_t>(std::min<int>(arg.scale + kAverageDigits, kMaxDecimalPrecision));
    const DataType result = DataType::Decimal(
        static_cast<uint8_t>(std::min<int>(arg.precision + kAverageDigits, kMaxDecimalPrecision)),
        scale);
    return Fragment::Of(
        fmt::format("CAST({0}(sum({1}){2}, count({1}){2}) AS DECIMAL({3},{4}))", kAverageFunction,
                    inside, behind, result.precision, result.scale),
        result);
  }
  const std::string_view spelling = function.duckdb;
  const size_t first = spelling.find('$');
  if (first == std::string_view::npos && spelling.find('(') == std::string_view::npos) {
    Fragment call = Fragment::Of(fmt::format("{}({}){}", spelling, inside, behind), type);
    call.interval =
        !args.empty() && args[0].interval && (function.result.of_argument() || e.name == "avg");
    return call;
  }
  const size_t open = spelling.rfind('(', first);
  const size_t close = open == std::string_view::npos ? open : Closing(spelling, open);
  const bool one_call =
      close != std::string_view::npos && spelling.find('$', close) == std::string_view::npos;
  std::vector<std::string> texts;
  for (const Fragment& arg : args) texts.push_back(arg.sql);
  if (!one_call) {
    if (!behind.empty() || e.distinct || !e.order_by.empty()) {
      return NotImplemented(
          fmt::format("'{}' does not take DISTINCT, ORDER BY, FILTER or OVER", e.name));
    }
    KDB_ASSIGN_OR_RETURN(std::string sql, ExpandTemplate(e.name, spelling, texts));
    return Fragment::Of(std::move(sql), type);
  }
  KDB_ASSIGN_OR_RETURN(
      std::string call_args,
      ExpandTemplate(e.name, fmt::format("({})", spelling.substr(open + 1, close - open - 1)),
                     texts));
  call_args = call_args.substr(1, call_args.size() - 2);
  if (e.distinct) call_args = "DISTINCT " + call_args;
  call_args += ordered;
  return Fragment::Of(fmt::format("{}{}){}{}", spelling.substr(0, open + 1), call_args, behind,
                                  spelling.substr(close + 1)),
                      type);
}

Result<std::string> SqlWriter::WritePercentileOrder(const sql::Expr& call, const Scope& scope,
                                                    std::string_view guard, Fragment* fraction) {
  const sql::OrderItem& item = call.order_by[0];
  KDB_ASSIGN_OR_RETURN(Fragment key, WriteExpr(*item.expr, scope));
  // DuckDB cuts a value between two decimals to their scale.
  if (call.name == "percentile_cont" && key.Is(TypeKind::kDecimal)) {
    key = Cast(key, DataType::Of(TypeKind::kDouble), false);
  }
  // DuckDB notes DESC in the sign of the fraction, and 0 has none.
  const sql::Expr& written = *call.args[0];
  const bool text = fraction->Is(TypeKind::kText);
  const bool number = fraction->type && IsNumeric(fraction->type->kind);
  const bool may_be_zero =
      text || written.kind != sql::ExprKind::kLiteral || IsZeroLiteral(written);
  if (item.descending && may_be_zero && (text || number) && MayRepeat(fraction->sql, written)) {
    fraction->sql = fmt::format("coalesce(nullif({0}, 0), {0} * 0 + 1e-300)",
                                fmt::format("CAST({} AS DOUBLE)", fraction->sql));
  }
  return fmt::format("ORDER BY {}{}", Guarded(guard, std::move(key.sql), *item.expr),
                     item.descending ? " DESC" : "");
}

}  // namespace kalamdb::analytics
