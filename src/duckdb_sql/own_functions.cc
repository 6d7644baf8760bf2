#include "duckdb_sql/own_functions.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "duckdb_sql/type_spelling.h"
#include "expr/functions.h"

namespace kalamdb::analytics {
namespace {

constexpr CallFunction kCalls[] = {
    {TypeKind::kBoolean, "kdb_call_boolean"}, {TypeKind::kSmallInt, "kdb_call_smallint"},
    {TypeKind::kInt, "kdb_call_int"},         {TypeKind::kBigInt, "kdb_call_bigint"},
    {TypeKind::kFloat, "kdb_call_float"},     {TypeKind::kDouble, "kdb_call_double"},
    {TypeKind::kText, "kdb_call_text"},       {TypeKind::kTimestamp, "kdb_call_timestamp"},
    {TypeKind::kDate, "kdb_call_date"},       {TypeKind::kTime, "kdb_call_time"},
    {TypeKind::kBytes, "kdb_call_bytes"},     {TypeKind::kUuid, "kdb_call_uuid"},
};

constexpr EvaluatedCast kCasts[] = {
    {TypeKind::kBoolean, false, "kdb_to_boolean"},
    {TypeKind::kBoolean, true, "kdb_try_boolean"},
    {TypeKind::kSmallInt, false, "kdb_to_smallint"},
    {TypeKind::kSmallInt, true, "kdb_try_smallint"},
    {TypeKind::kInt, false, "kdb_to_int"},
    {TypeKind::kInt, true, "kdb_try_int"},
    {TypeKind::kBigInt, false, "kdb_to_bigint"},
    {TypeKind::kBigInt, true, "kdb_try_bigint"},
    {TypeKind::kFloat, false, "kdb_to_float"},
    {TypeKind::kFloat, true, "kdb_try_float"},
    {TypeKind::kDouble, false, "kdb_to_double"},
    {TypeKind::kDouble, true, "kdb_try_double"},
    {TypeKind::kText, false, "kdb_to_text"},
    {TypeKind::kText, true, "kdb_try_text"},
    {TypeKind::kJson, false, "kdb_to_json"},
    {TypeKind::kJson, true, "kdb_try_json"},
    {TypeKind::kTimestamp, false, "kdb_to_timestamp"},
    {TypeKind::kTimestamp, true, "kdb_try_timestamp"},
    {TypeKind::kDate, false, "kdb_to_date"},
    {TypeKind::kDate, true, "kdb_try_date"},
    {TypeKind::kTime, false, "kdb_to_time"},
    {TypeKind::kTime, true, "kdb_try_time"},
    {TypeKind::kBytes, false, "kdb_to_bytes"},
    {TypeKind::kBytes, true, "kdb_try_bytes"},
    {TypeKind::kUuid, false, "kdb_to_uuid"},
    {TypeKind::kUuid, true, "kdb_try_uuid"},
};

}  // namespace

std::span<const CallFunction> CallFunctions() { return kCalls; }
std::span<const EvaluatedCast> EvaluatedCasts() { return kCasts; }

std::string HasFewElements(std::string_view array, int weight) {
  return fmt::format("{}({}, {})", kFewFunction, ForAnything(array), weight);
}

std::string ForAnything(std::string_view sql) {
  const bool parameter = sql.size() > 1 && sql[0] == '$' &&
                         sql.find_first_not_of("0123456789", 1) == std::string_view::npos;
  return parameter ? fmt::format("CAST({} AS VARCHAR)", sql) : std::string(sql);
}

std::string EvaluatedCall(std::string_view name, const std::vector<std::string>& args,
                          const DataType& type, const std::vector<size_t>& json_args,
                          const std::vector<size_t>& constant_args) {
  TypeKind kind = type.kind;
  if (kind == TypeKind::kDateTime) kind = TypeKind::kTimestamp;
  const CallFunction* function = nullptr;
  const CallFunction* as_text = nullptr;
  for (const CallFunction& call : kCalls) {
    if (call.result == kind) function = &call;
    if (call.result == TypeKind::kText) as_text = &call;
  }
  const bool decimal = type.kind == TypeKind::kDecimal;
  if (function == nullptr) function = as_text;
  std::string sql = fmt::format("{}('{}", function->function, name);
  if (expr::ChangesSequence(name)) {
    // Otherwise DuckDB would call them once for all rows, and during planning.
    sql += fmt::format("', {}(CAST({} AS VARCHAR))", kLateFunction, args[0]);
    for (size_t i = 1; i < args.size(); ++i) sql += ", " + ForAnything(args[i]);
    return sql + ")";
  }
  if (!json_args.empty() || !constant_args.empty()) {
    sql += fmt::format(":{}", fmt::join(json_args, ","));
  }
  if (!constant_args.empty()) sql += fmt::format(":{}", fmt::join(constant_args, ","));
  sql += "'";
  for (const std::string& arg : args) sql += ", " + ForAnything(arg);
  sql += ")";
  if (!decimal) return sql;
  return fmt::format("CAST({} AS {})", sql, DuckDbTypeName(type));
}

const EvaluatedCast* FindEvaluatedCast(TypeKind to, bool try_cast) {
  if (to == TypeKind::kFile) to = TypeKind::kText;
  if (to == TypeKind::kDateTime) to = TypeKind::kTimestamp;
  for (const EvaluatedCast& cast : kCasts) {
    if (cast.to == to && cast.try_cast == try_cast) return &cast;
  }
  return nullptr;
}

}  // namespace kalamdb::analytics
