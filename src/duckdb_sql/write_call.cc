// Calls: which kind of function a call names, and the functions whose value the run gives.
#include <utility>

#include "base/ascii.h"
#include "duckdb_sql/call_spelling.h"
#include "duckdb_sql/own_functions.h"
#include "duckdb_sql/sql_writer.h"
#include "expr/user_functions.h"

namespace kalamdb::analytics {

Result<Fragment> SqlWriter::WriteCall(const sql::Expr& e, const Scope& scope) {
  const expr::FunctionInfo* function = expr::FindFunction(e.name);
  if (function == nullptr)
    return InvalidSql(fmt::format("Invalid function '{}'.", e.name), Reason::kUndefinedFunction);
  KDB_RETURN_IF_ERROR(CheckArguments(e, *function));
  if (e.star && e.name != "count") return InvalidSql(fmt::format("'{}' does not take *", e.name));
  const bool aggregate = function->kind == expr::FunctionKind::kAggregate ||
                         function->kind == expr::FunctionKind::kWindow;
  if (aggregate) return WriteAggregate(e, *function, scope);
  if (e.over != nullptr || e.filter != nullptr || e.distinct || e.within_group ||
      !e.order_by.empty()) {
    return InvalidSql(fmt::format("'{}' is not an aggregate function", e.name));
  }
  KDB_ASSIGN_OR_RETURN(std::optional<Fragment> context, WriteContextCall(e));
  if (context) return std::move(*context);
  const bool series = function->kind == expr::FunctionKind::kTable;
  if (series && (scope.level == nullptr || !scope.level->in_select_list)) {
    return InvalidSql(fmt::format("set-returning function '{}' is not allowed here", e.name));
  }
  if (series) scope.level->has_series = true;
  KDB_ASSIGN_OR_RETURN(Args args, WriteArgs(e.args, scope));
  return WriteScalarCall(e, *function, std::move(args), scope);
}

// What depends on the run and not on DuckDB.
Result<std::optional<Fragment>> SqlWriter::WriteContextCall(const sql::Expr& e) {
  if (!e.args.empty()) return std::optional<Fragment>();
  const std::string_view name = e.name;
  const DataType text = DataType::Of(TypeKind::kText);
  using Kind = BoundValue::Kind;
  const auto instant = [&](std::string_view type, TypeKind kind) {
    // CAST(CAST($1 AS TIMESTAMP) AS DATE): the parameter alone has no type.
    return std::optional(Fragment::Of(
        fmt::format("CAST(CAST({} AS TIMESTAMP) AS {})", Bind({Kind::kNow, 0, {}}), type),
        DataType::Of(kind)));
  };
  if (IsOneOf(name, {"now", "current_timestamp", "localtimestamp", "transaction_timestamp",
                     "statement_timestamp"})) {
    std::optional<Fragment> now = instant("TIMESTAMP", TypeKind::kTimestamp);
    now->type = expr::FixedResult(name);
    return now;
  }
  if (IsOneOf(name, {"current_date"})) return instant("DATE", TypeKind::kDate);
  if (IsOneOf(name, {"current_time", "localtime"})) return instant("TIME", TypeKind::kTime);
  if (expr::ReturnsUser(name)) {
    return std::optional(
        Fragment::Of(fmt::format("CAST({} AS VARCHAR)", Bind({Kind::kUser, 0, {}})), text));
  }
  if (IsOneOf(name, {"current_role", "kdb_current_role"})) {
    return std::optional(
        Fragment::Of(fmt::format("CAST({} AS VARCHAR)", Bind({Kind::kRole, 0, {}})), text));
  }
  const auto generated = [](std::string_view function, TypeKind kind) {
    return std::optional(Fragment::Of(std::string(function) + "()", DataType::Of(kind)));
  };
  if (name == "snowflake_id") return generated(kSnowflakeIdFunction, TypeKind::kBigInt);
  if (name == "uuid_v7") return generated(kUuidV7Function, TypeKind::kText);
  if (name == "ulid") return generated(kUlidFunction, TypeKind::kText);
  if (name == "current_schema")
    return std::optional(Fragment::Of(
        QuoteText(options_.default_ns.empty() ? "default" : options_.default_ns), text));
  if (IsOneOf(name, {"current_database", "current_catalog"}))
    return std::optional(Fragment::Of("'kalam'", text));
  return std::optional<Fragment>();
}

}  // namespace kalamdb::analytics
