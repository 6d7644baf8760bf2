// The walk from syntax to bound expressions behind BindExpr, with a seam for aggregates.
#pragma once

#include <string>

#include "binder/binder.h"

namespace kalamdb::query {

// Takes the aggregate calls of a select list: each becomes a column of the one row of results.
class AggregateCollector {
 public:
  virtual ~AggregateCollector() = default;
  virtual Result<expr::ExprPtr> Add(const sql::Expr& call) = 0;
  // The column of that row if `part` is a key of the groups, else null. The binder asks for each
  // part of an expression, the outermost first.
  virtual expr::ExprPtr FindKey(const sql::Expr& /*part*/) { return nullptr; }
};

class ExprBinder {
 public:
  // With a collector, columns outside aggregates are refused with kNeedsAnalytics (grouping).
  explicit ExprBinder(const BindScope& scope, AggregateCollector* aggregates = nullptr)
      : scope_(scope), aggregates_(aggregates) {}

  Result<expr::ExprPtr> Bind(const sql::Expr& ast);
  // The value of `ast` assigned to a column: numbers keep their spelling for DECIMAL, arrays become
  // EMBEDDING text, everything is coerced with the messages of CoerceForColumn.
  Result<expr::ExprPtr> BindForColumn(const sql::Expr& ast, const Column& column);

 private:
  Result<expr::ExprPtr> BindNode(const sql::Expr& ast);
  Result<expr::ExprPtr> BindColumn(const sql::Expr& ast);
  Result<expr::ExprPtr> BindParam(const sql::Expr& ast);
  Result<expr::ExprPtr> BindOperator(const sql::Expr& ast);
  Result<expr::ExprPtr> BindCall(const sql::Expr& ast);
  Result<expr::ExprPtr> BindCase(const sql::Expr& ast);
  Result<expr::ExprPtr> BindArrayText(const sql::Expr& ast);
  Result<expr::ExprPtr> BindIntervalShift(const sql::Expr& ast, bool* handled);
  Result<std::vector<expr::ExprPtr>> BindArgs(const sql::Expr& ast);
  Result<expr::ExprPtr> BindArg(const sql::Expr& call, const sql::Expr& arg);

  const BindScope& scope_;
  AggregateCollector* aggregates_;
  int depth_ = 0;
};

// Whether an aggregate call (not a window) occurs in `ast`, subqueries aside.
bool ContainsAggregate(const sql::Expr& ast);
// For `x op ANY (array)`: "op any". For ALL: the same with the opposite comparison, to be negated.
Result<std::string> AnyOperator(const sql::Expr& ast);
// Follows the error for an unknown column whose name is that of a table in the statement.
inline constexpr std::string_view kWholeRowHint =
    " A table is no value: name its columns, as in json_build_object('id', t.id).";
// "No field named x. Valid fields are t.a, t.b."
Status UnknownColumn(std::string_view written, const BindScope& scope);

}  // namespace kalamdb::query
