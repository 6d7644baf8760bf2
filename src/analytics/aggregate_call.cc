#include "analytics/aggregate_call.h"

#include <algorithm>

#include "analytics/duckdb_functions.h"
#include "base/ascii.h"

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

// Sums are among them, because the order decides how they round.
bool DependsOnOrder(std::string_view name) {
  return IsOneOf(name, {"any_value", "array_agg", "avg", "mode", "string_agg", "sum"});
}

std::string Collect(const AggregateCall& call, std::string_view aggregate, std::string_view args) {
  return fmt::format("{}({}{}){}", aggregate, call.written.distinct ? "DISTINCT " : "", args,
                     call.behind);
}

std::string SortedList(const AggregateCall& call, std::string_view value) {
  std::string keys;
  for (const OrderKey& key : call.order) {
    keys += fmt::format("{}{}, '{}'", keys.empty() ? "" : ", ", key.sql, key.Direction());
  }
  const std::string pair = fmt::format("{{'k': create_sort_key({}), 'v': {}}}", keys, value);
  return fmt::format("list_transform(list_sort({}), lambda kdb_pair: kdb_pair['v'])",
                     Collect(call, "list", pair));
}

// The quantiles count from the top for a negative fraction. 2 makes them refuse the client's own.
std::string QuantileFraction(const Fragment& fraction, bool descending) {
  const bool several = fraction.Is(TypeKind::kList);
  std::string list = fraction.sql;
  if (!fraction.type || fraction.Is(TypeKind::kText)) list = "CAST(" + list + " AS DOUBLE)";
  if (!several) list = "[" + list + "]";
  return fmt::format(
      "list_transform({}, lambda kdb_part: CASE WHEN kdb_part < 0 THEN 2 ELSE {}kdb_part END){}",
      list, descending ? "-" : "", several ? "" : "[1]");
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
                     QuantileFraction(call.args[0], key.descending));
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
  const bool sorts = !call.order.empty() && DependsOnOrder(name);
  if (!sorts && !OwnsMemory(name)) return Collect(call, name, args);
  const std::string values = sorts ? SortedList(call, value) : Collect(call, "list", value);
  if (name == "array_agg") return values;
  return fmt::format("list_aggregate({}, '{}'{})", values, name, more);
}

}  // namespace kalamdb::analytics
