// Names of one table become ordinals, syntax becomes bound expressions.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "binder/context.h"
#include "expr/expr.h"
#include "expr/param_shape.h"
#include "sql/ast.h"
#include "sql/dialect.h"

namespace kalamdb::query {

struct BindScope;
struct PlanOptions;

// Binds what only some expressions may have: look-ups in other tables.
class OuterBinder {
 public:
  virtual ~OuterBinder() = default;
  // Binds EXISTS (SELECT ...) or x IN (SELECT ...) within the expression of `scope`.
  virtual Result<expr::ExprPtr> BindSubquery(const sql::Expr& ast, const BindScope& scope) = 0;
  // Binds a name that `scope` does not have; null: the name is unknown here too.
  virtual Result<expr::ExprPtr> BindOuterColumn(const sql::Expr& ast) = 0;
};

// What names an expression may use.
struct BindScope {
  const Schema* schema = nullptr;  // null: no columns allowed
  // For qualified names: table.column, ns.table.column, kalam.ns.table.column.
  std::string_view ns, table;
  std::string_view alias;       // replaces the table name when given
  bool allow_excluded = false;  // EXCLUDED.c
  expr::ParamShapes params;     // their kinds give placeholders their types
  std::string_view default_ns;  // of the statement, for CURRENT_SCHEMA; empty: `default`
  WorkMeter* work = nullptr;    // what binding may cost; null: no bound
  // Set when an expression names _deleted: tombstones are then not hidden.
  bool* mentions_deleted = nullptr;
  OuterBinder* outer = nullptr;  // null: no subqueries, and no outer names

  // For the expressions of a statement, without columns. `options` outlives the scope.
  static BindScope Of(const PlanOptions& options);
  // Allows the columns of a stored table.
  void SetTable(const catalog::TableInfo& info) {
    schema = info.schema.get();
    ns = info.ns;
    table = info.name;
  }
};

// The WorkMeter budget for binding a table's checks and policies, or its index expressions.
inline constexpr uint64_t kUnitsToBindTable = 16 << 20;

// Errors: kColumnNotFound `No field named x. Valid fields are t.a, t.b.`, kInvalidSql,
// kParameterBinding; kNeedsAnalytics for what only the analytical engine has (subqueries, windows,
// aggregates here, some functions).
Result<expr::ExprPtr> BindExpr(const sql::Expr& ast, const BindScope& scope);
// kInvalidSql unless `condition` is a boolean or NULL. `clause` names it: "WHERE".
Status CheckIsCondition(const expr::Expr& condition, std::string_view clause);

// In both engines, `json[step]` calls this function with the step as a text.
inline constexpr std::string_view kJsonSubscriptCall = "jsonb_extract_path";
inline bool HasJsonSubscripts(const DataType& type) {
  return type.kind == TypeKind::kJson || type.kind == TypeKind::kFile;
}
Status CheckJsonSubscript(const DataType& type);
// The ordinals of the columns that `*`, `t.*` or `* EXCEPT (...)` stands for. Errors as BindExpr's,
// for a qualifier or an excepted name that the scope does not have.
Result<std::vector<size_t>> BindStar(const sql::Expr& star, const BindScope& scope,
                                     bool with_system_columns);
// The name of an output column without alias: the column's name, else the expression's text
// ("count(*)").
std::string DefaultColumnName(const sql::Expr& ast);
std::string OutputName(const sql::SelectItem& item);
// The type that answers report for an output (DialectRules::extracted_json_as_text).
DataType OutputType(const sql::Expr& ast, const DataType& type, sql::Dialect dialect);
// How an answer describes a table's column.
ResultColumn DescribeColumn(const Column& column);
// The same for an item of a select list or of RETURNING. `schema` is that of the rows which `bound`
// reads; null: it reads groups, or nothing.
ResultColumn DescribeOutput(const sql::SelectItem& item, const expr::Expr& bound,
                            const Schema* schema, sql::Dialect dialect);

// Whether an expression reads a credentials or password_hash column. Its results are then masked
// for roles other than dba and system.
bool ReadsSecret(const expr::Expr& e, const Schema& schema);

}  // namespace kalamdb::query
