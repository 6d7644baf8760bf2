#include "duckdb_sql/aggregate_spelling.h"

#include "base/ascii.h"
#include "duckdb_sql/call_spelling.h"
#include "duckdb_sql/own_functions.h"
#include "duckdb_sql/repeated_operands.h"
#include "duckdb_sql/type_spelling.h"
#include "types/decimal.h"

namespace kalamdb::analytics {
namespace {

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

// Applies `name` to the arguments as they were written.
std::string ApplyToArguments(const AggregateCall& call, std::string_view name) {
  std::string more;
  for (size_t i = 1; i < call.args.size(); ++i) more += ", " + call.args[i].sql;
  return Apply(call, name, call.args.empty() ? "" : call.args[0].sql, more);
}

bool IsDecimalWithDigits(const Fragment& value) {
  return value.Is(TypeKind::kDecimal) && value.type->precision > 0;
}

// What the aggregate collects: the key of WITHIN GROUP, else its first argument. Null: nothing.
const Fragment* Collected(const AggregateCall& call) {
  if (call.written.within_group && !call.order.empty()) return &call.order[0].value;
  return call.args.empty() ? nullptr : &call.args[0];
}

// Whether the result may lie between two of the values.
bool Interpolates(std::string_view name) {
  return IsOneOf(name, {"avg", "median", "percentile_cont"});
}

// Whether the result is of the sort of the values, as it is for intervals.
bool IsLikeItsValues(const expr::FunctionInfo& function) {
  return function.result.of_argument() || Interpolates(function.name) ||
         IsOneOf(function.name, {"approx_median", "approx_percentile_cont"});
}

// The type that DuckDB gives the result for values of a known type.
DataType ResultFor(const expr::FunctionInfo& function, const DataType& value) {
  const DataType real = DataType::Of(TypeKind::kDouble);
  if (function.name == "sum")
    return IsFloating(value.kind) ? real : DataType::Of(TypeKind::kBigInt);
  if (function.result.of_argument()) return value;
  if (!Interpolates(function.name)) return value.kind == TypeKind::kFloat ? real : value;
  if (value.kind == TypeKind::kDate) return DataType::Of(TypeKind::kTimestamp);
  return IsInteger(value.kind) || value.kind == TypeKind::kNull ? real : value;
}

std::optional<DataType> AggregateType(const AggregateCall& call) {
  if (CollectsJson(call.function.name)) return DataType::Of(TypeKind::kJson);
  if (const std::optional<DataType> fixed = call.function.result.type()) {
    return fixed->kind == TypeKind::kList ? ListType(call.args) : fixed;
  }
  const Fragment* const value = Collected(call);
  std::optional<DataType> type;
  if (value != nullptr && value->type) type = ResultFor(call.function, *value->type);
  // An array of fractions asks for an array of percentiles.
  const bool several =
      call.function.name.contains("percentile") && call.args.back().Is(TypeKind::kList);
  return several ? DataType::ListOf(type.value_or(DataType())) : type;
}

// A spelling may wrap the call that takes the arguments. The clauses stay with that inner call.
Result<Fragment> SpellByTable(const AggregateCall& call, std::optional<DataType> type) {
  const std::string_view name = call.function.name, spelling = call.function.duckdb;
  const size_t first = spelling.find('$');
  if (first == std::string_view::npos && !spelling.contains('(')) {
    return Fragment::Of(ApplyToArguments(call, spelling), type);
  }
  const size_t open = spelling.rfind('(', first);
  const size_t close = open == std::string_view::npos ? open : Closing(spelling, open);
  const bool one_call =
      close != std::string_view::npos && spelling.find('$', close) == std::string_view::npos;
  std::vector<std::string> texts;
  for (const Fragment& arg : call.args) texts.push_back(arg.sql);
  if (!one_call) {
    if (!call.behind.empty() || call.written.distinct || !call.written.order_by.empty()) {
      return NotImplemented(
          fmt::format("'{}' does not take DISTINCT, ORDER BY, FILTER or OVER", name));
    }
    KDB_ASSIGN_OR_RETURN(std::string sql, ExpandTemplate(name, spelling, texts));
    return Fragment::Of(std::move(sql), type);
  }
  // Only the first argument of the inner call has places for the client's.
  const std::string_view inner = spelling.substr(open + 1, close - open - 1);
  const size_t comma = std::min(inner.find(", ", inner.rfind('$')), inner.size());
  const size_t begin = spelling.find_last_of("( ", open - 1) + 1;
  KDB_ASSIGN_OR_RETURN(const std::string value,
                       ExpandTemplate(name, inner.substr(0, comma), texts));
  return Fragment::Of(
      fmt::format("{}{}{}", spelling.substr(0, begin),
                  Apply(call, spelling.substr(begin, open - begin), value, inner.substr(comma)),
                  spelling.substr(close + 1)),
      type);
}

Result<Fragment> SpellUsual(const AggregateCall& call) {
  KDB_ASSIGN_OR_RETURN(Fragment result, SpellByTable(call, AggregateType(call)));
  const Fragment* const value = Collected(call);
  result.interval =
      value != nullptr && value->interval && !result.type && IsLikeItsValues(call.function);
  return result;
}

Result<Fragment> SpellCount(const AggregateCall& call) {
  return Fragment::Of(
      call.written.star ? "count(*)" + call.behind : ApplyToArguments(call, "count"),
      DataType::Of(TypeKind::kBigInt));
}

// Such a call cannot be spelled as several aggregates: each would see other values or rows.
bool HasVolatileInput(const AggregateCall& call) {
  return std::ranges::any_of(call.written.args, [](const auto& arg) { return IsVolatile(*arg); }) ||
         (call.written.filter != nullptr && IsVolatile(*call.written.filter));
}

Result<Fragment> SpellSum(const AggregateCall& call) {
  const Fragment& value = call.args[0];
  if (value.interval) {
    if (call.written.distinct) return NotImplemented("sum(DISTINCT ...) does not take intervals");
    if (HasVolatileInput(call))
      return NotImplemented(
          "compute volatile intervals and their FILTER in a subquery before sum() takes them");
    return Fragment::Interval(SumOfIntervals(value.sql, call.behind));
  }
  if (!value.Is(TypeKind::kFloat) && !IsDecimalWithDigits(value)) return SpellUsual(call);
  const std::string sum = ApplyToArguments(call, "sum");
  if (value.Is(TypeKind::kFloat)) return Fragment::Of("CAST(" + sum + " AS FLOAT)", value.type);
  const DataType result = SumType(*value.type);
  return Fragment::Of(fmt::format("CAST({} AS {})", sum, DuckDbTypeName(result)), result);
}

Result<Fragment> SpellAverage(const AggregateCall& call) {
  const Fragment& value = call.args[0];
  if (value.Is(TypeKind::kFloat)) return SpellByTable(call, DataType::Of(TypeKind::kDouble));
  if (!IsDecimalWithDigits(value)) return SpellUsual(call);
  // DuckDB averages decimals through doubles; the exact quotient is ours.
  const std::string average = HasVolatileInput(call) ? ApplyToArguments(call, "avg")
                                                     : fmt::format("{}({}, {})", kAverageFunction,
                                                                   ApplyToArguments(call, "sum"),
                                                                   ApplyToArguments(call, "count"));
  const DataType result = AverageType(*value.type);
  return Fragment::Of(fmt::format("CAST({} AS {})", average, DuckDbTypeName(result)), result);
}

Result<Fragment> SpellMedian(const AggregateCall& call) {
  const Fragment& value = call.args[0];
  if (!value.Is(TypeKind::kDecimal) || value.type->scale >= kMaxDecimalPrecision ||
      HasVolatileInput(call)) {
    return SpellUsual(call);
  }
  // DuckDB's goes through doubles, and cuts the result to the scale. -0.5 counts from the top.
  const std::string wide =
      DuckDbTypeName(DataType::Decimal(kMaxDecimalPrecision, value.type->scale));
  const auto middle = [&](std::string_view fraction) {
    return fmt::format("CAST({} AS {})", Apply(call, "quantile_disc", value.sql, fraction), wide);
  };
  return Fragment::Of(fmt::format("(({} + {}) * 0.5)", middle(", 0.5"), middle(", -0.5")),
                      DataType::Decimal(kMaxDecimalPrecision, value.type->scale + 1));
}

// Where all values are the same DuckDB divides by zero, and PostgreSQL says NULL. For a NaN or
// infinity DuckDB gives an error; the result must be NaN.
Result<Fragment> SpellRegression(const AggregateCall& call) {
  if (HasVolatileInput(call)) return SpellUsual(call);
  constexpr size_t kY = 0, kX = 1;
  const std::string_view name = call.function.name;
  const auto is_real = [&](size_t i) {
    return call.args[i].type && IsFloating(call.args[i].type->kind);
  };
  // Only rows with both values count.
  const auto paired = [&](size_t i) {
    return fmt::format("CASE WHEN {} IS NOT NULL THEN {} END", call.args[1 - i].sql,
                       call.args[i].sql);
  };
  const auto not_finite = [&](size_t i) {
    return is_real(i) ? fmt::format("bool_or(NOT isfinite({})){}", paired(i), call.behind)
                      : "false";
  };
  const auto varies = [&](size_t i) {
    return fmt::format("(min({0}){1} < max({0}){1} OR {2})", paired(i), call.behind, not_finite(i));
  };
  const auto finite = [&](size_t i) {
    const std::string& value = call.args[i].sql;
    return is_real(i) ? fmt::format("CASE WHEN NOT isfinite({0}) THEN 0 ELSE {0} END", value)
                      : value;
  };
  std::string sql = "(CASE";
  if (!IsOneOf(name, {"regr_sxx", "regr_syy"}))
    sql += fmt::format(" WHEN {} IS NOT TRUE THEN NULL", varies(kX));
  if (IsOneOf(name, {"corr", "regr_r2"})) {
    sql += fmt::format(" WHEN NOT {} THEN {}", varies(kY), name == "corr" ? "NULL" : "1");
  }
  sql += fmt::format(" WHEN {} OR {} THEN CAST('NaN' AS DOUBLE) ELSE {} END)",
                     name == "regr_syy" ? "false" : not_finite(kX),
                     name == "regr_sxx" ? "false" : not_finite(kY),
                     Apply(call, name, finite(kY), ", " + finite(kX)));
  return Fragment::Of(std::move(sql), DataType::Of(TypeKind::kDouble));
}

// For a NaN or infinity the result must be NaN. An overflow must be an error, which DuckDB omits.
Result<Fragment> SpellSpread(const AggregateCall& call) {
  const Fragment& value = call.args[0];
  if (!value.type || !IsFloating(value.type->kind) || HasVolatileInput(call))
    return SpellUsual(call);
  const std::string_view distinct = call.written.distinct ? "DISTINCT " : "";
  // A sample of one value has no spread, whatever the value is.
  const std::string several =
      call.function.duckdb.ends_with("_samp")
          ? fmt::format(" AND count({}{}){} > 1", distinct, value.sql, call.behind)
          : "";
  const std::string spread = fmt::format("{0}({1}CASE WHEN isfinite({2}) THEN {2} END){3}",
                                         call.function.duckdb, distinct, value.sql, call.behind);
  return Fragment::Of(
      fmt::format("(CASE WHEN bool_or(NOT isfinite({0})){1}{2} THEN CAST('NaN' AS DOUBLE) "
                  "WHEN NOT isfinite({3}) THEN error('value out of range: overflow') ELSE {3} END)",
                  value.sql, call.behind, several, spread),
      DataType::Of(TypeKind::kDouble));
}

// By DuckDB's name, which aliases share. The number of arguments has been checked.
constexpr std::pair<std::string_view, Result<Fragment> (*)(const AggregateCall&)> kOwnSpellings[] =
    {{"avg", SpellAverage},
     {"corr", SpellRegression},
     {"count", SpellCount},
     {"median", SpellMedian},
     {"regr_intercept", SpellRegression},
     {"regr_r2", SpellRegression},
     {"regr_slope", SpellRegression},
     {"regr_sxx", SpellRegression},
     {"regr_syy", SpellRegression},
     {"stddev_pop", SpellSpread},
     {"stddev_samp", SpellSpread},
     {"sum", SpellSum},
     {"var_pop", SpellSpread},
     {"var_samp", SpellSpread}};

}  // namespace

bool CollectsJson(std::string_view aggregate) {
  return IsOneOf(aggregate, {"json_agg", "jsonb_agg", "json_object_agg", "jsonb_object_agg"});
}

Result<Fragment> SpellAggregate(const AggregateCall& call) {
  KDB_RETURN_IF_ERROR(CheckCall(call));
  for (const auto& [name, spell] : kOwnSpellings) {
    if (name == call.function.duckdb) return spell(call);
  }
  return SpellUsual(call);
}

}  // namespace kalamdb::analytics
