#include "duckdb_sql/aggregate_call.h"

#include <algorithm>

#include "base/ascii.h"
#include "duckdb_sql/own_functions.h"
#include "duckdb_sql/repeated_operands.h"

namespace kalamdb::analytics {
namespace {

bool HasFixedSize(const Fragment& value) {
  if (!value.type) return value.interval;
  const TypeKind kind = value.type->kind;
  return IsNumeric(kind) || IsDateTimeKind(kind) || kind == TypeKind::kDate ||
         kind == TypeKind::kTime || kind == TypeKind::kBoolean || kind == TypeKind::kUuid;
}

bool OwnsMemory(std::string_view name) {
  return IsOneOf(name, {"approx_quantile", "median", "mode", "quantile_disc"});
}

bool DependsOnOrder(std::string_view name, const Fragment& value) {
  // The order decides how a sum rounds.
  if (IsOneOf(name, {"avg", "sum"})) return !value.type || IsFloating(value.type->kind);
  return IsOneOf(name, {"any_value", "array_agg", "mode", "string_agg"});
}

std::string Collect(const AggregateCall& call, std::string_view aggregate, std::string_view args) {
  return fmt::format("{}({}{}){}", aggregate, call.written.distinct ? "DISTINCT " : "", args,
                     call.behind);
}

// Bytes that compare as the keys of the call's ORDER BY do.
std::string SortKeyOf(const AggregateCall& call) {
  std::string keys;
  for (const OrderKey& key : call.order) {
    keys += fmt::format("{}{}, '{}'", keys.empty() ? "" : ", ", key.sql, key.Direction());
  }
  return "create_sort_key(" + keys + ")";
}

// Values with equal keys keep the order of their rows, so that two arrays of a group line up. The
// outer list only gives a name to the pairs.
std::string SortedList(const AggregateCall& call, std::string_view value) {
  return fmt::format(
      "list_transform([{}], lambda kdb_pairs: list_select("
      "list_transform(kdb_pairs, lambda kdb_pair: kdb_pair['v']), "
      "list_grade_up(list_transform(kdb_pairs, lambda kdb_pair, kdb_place: "
      "{{'k': kdb_pair['k'], 'p': kdb_place}}))))[1]",
      Collect(call, "list", fmt::format("{{'k': {}, 'v': {}}}", SortKeyOf(call), value)));
}

// The quantiles count from the top for a negative fraction. 2 makes them refuse the client's own.
std::string QuantileFraction(const AggregateCall& call) {
  const auto checked = [&](std::string_view fraction) {
    return fmt::format("CASE WHEN ({0}) < 0 THEN 2 ELSE {1}({0}) END", fraction,
                       call.order[0].descending ? "-" : "");
  };
  const auto each = [&](std::string_view list) {
    return fmt::format("list_transform({}, lambda kdb_part: {})", list, checked("kdb_part"));
  };
  const Fragment& fraction = call.args[0];
  if (fraction.Is(TypeKind::kList)) return each(fraction.sql);
  const bool typed = fraction.type && !fraction.Is(TypeKind::kText);
  const std::string number = typed ? fraction.sql : "CAST(" + fraction.sql + " AS DOUBLE)";
  // DuckDB does not take a lambda for a constant while the call stands in another lambda.
  if (MayRepeat(number, *call.written.args[0])) return checked(number);
  return each("[" + number + "]") + "[1]";
}

// `args` is empty for mode, and the fraction for a percentile.
std::string ApplyWithinGroup(const AggregateCall& call, std::string_view name,
                             std::string_view args) {
  const bool is_mode = name == "mode";
  // DuckDB reports a call of another form.
  if (!call.grouped || call.order.size() != 1 || args.empty() != is_mode || call.written.distinct) {
    return fmt::format("{}({}{}) WITHIN GROUP ({}){}", name,
                       call.written.distinct ? "DISTINCT " : "", args, OrderBy(call.order),
                       call.behind);
  }
  const OrderKey& key = call.order[0];
  const std::string values = Collect(call, "list", key.sql);
  if (is_mode) {
    return fmt::format("list_aggregate(list_sort({}, '{}'), 'mode')", values,
                       key.descending ? "DESC" : "ASC");
  }
  return fmt::format("list_aggregate({}, '{}', {})", values,
                     name == "percentile_cont" ? "quantile_cont" : "quantile_disc",
                     QuantileFraction(call));
}

}  // namespace

Status CheckCall(const AggregateCall& call) {
  if (!call.grouped || !call.written.distinct || call.written.within_group) return {};
  for (const OrderKey& key : call.order) {
    const auto is_key = [&](const Fragment& arg) { return ForAnything(arg.sql) == key.sql; };
    if (std::ranges::any_of(call.args, is_key)) continue;
    return InvalidSql(
        "In a DISTINCT aggregate, ORDER BY expressions must appear in the argument list");
  }
  return {};
}

std::string Apply(const AggregateCall& call, std::string_view name, std::string_view value,
                  std::string_view more) {
  const std::string args = fmt::format("{}{}", value, more);
  if (call.written.within_group) return ApplyWithinGroup(call, name, args);
  if (!call.grouped) {
    return Collect(call, name, call.order.empty() ? args : args + " " + OrderBy(call.order));
  }
  if (IsOneOf(name, {"min", "max"}) && !HasFixedSize(call.args[0])) {
    return "(" + Collect(call, name, args + ", 1") + ")[1]";  // the first of the best values
  }
  const bool sorts = !call.order.empty() && DependsOnOrder(name, call.args[0]);
  if (sorts && name == "any_value") return Collect(call, "arg_min", args + ", " + SortKeyOf(call));
  if (!sorts && !OwnsMemory(name)) return Collect(call, name, args);
  const std::string values = sorts ? SortedList(call, value) : Collect(call, "list", value);
  if (name == "array_agg") return values;
  return fmt::format("list_aggregate({}, '{}'{})", values, name, more);
}

}  // namespace kalamdb::analytics
