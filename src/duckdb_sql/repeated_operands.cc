#include "duckdb_sql/repeated_operands.h"

#include <fmt/format.h>

#include "expr/functions.h"
#include "sql/expr_children.h"
#include "sql/tree_walk.h"

namespace kalamdb::analytics {
namespace {

bool SeesOuterQuery(const Scope& scope) {
  for (const Scope* outer = scope.parent; outer != nullptr; outer = outer->parent) {
    if (!outer->relations.empty()) return true;
  }
  return false;
}

bool IsSubquery(const sql::Expr& e) { return e.kind == sql::ExprKind::kSubquery; }

// How many calls of NULLIF lie within each other.
int NullIfDepth(const sql::Expr& e) {
  int depth = 0;
  sql::AnyChild(e, [&](const sql::Expr& child) {
    depth = std::max(depth, NullIfDepth(child));
    return false;
  });
  return depth + (e.kind == sql::ExprKind::kCall && e.name == "nullif" ? 1 : 0);
}

bool IsVolatileCall(const sql::Expr& e) {
  return e.kind == sql::ExprKind::kCall &&
         expr::VolatilityOf(e.name, e.args.size()) == expr::Volatility::kPerRow;
}

struct VolatileCalls final : sql::TreeWalk {
  void EnterExpr(sql::ExprPtr* e) override { found = found || IsVolatileCall(**e); }
  bool found = false;
};

}  // namespace

bool HasSubquery(const sql::Expr& e) { return sql::AnyNode(e, IsSubquery); }

bool IsVolatile(const sql::Expr& e) {
  return sql::AnyNode(e, [](const sql::Expr& n) {
    if (!IsSubquery(n)) return IsVolatileCall(n);
    // DuckDB runs each copy of a subquery.
    VolatileCalls calls;
    calls.Walk(n.subquery.get());
    return calls.found;
  });
}

bool MustNotBeCopied(const sql::Expr& e) {
  constexpr int kMostDoublings = 4;
  return IsVolatile(e) || NullIfDepth(e) > kMostDoublings;
}

bool MayRepeat(const std::string& sql, const sql::Expr& operand) {
  return sql.size() <= kMaxRepeatedBytes && !IsVolatile(operand);
}

std::string RepeatedOperands::Add(const std::string& sql, const sql::Expr& operand) {
  const bool is_single = MustNotBeCopied(operand);
  if ((!is_single && sql.size() <= kMaxRepeatedBytes) || SeesOuterQuery(scope_)) return sql;
  // Such an operand takes its own subqueries out of the body.
  const size_t taken = lifted_.empty() && is_single ? sql::CountNodes(operand, IsSubquery) : 0;
  if (sql::CountNodes(operation_, IsSubquery) > taken) return sql;
  // The position tells the operands apart, and the length the values that are nested in them. A
  // counter would not do: GROUP BY recognises an expression by its text.
  return named_.emplace_back(fmt::format("kdb_{}_{}", named_.size(), sql.size()), sql).first;
}

void RepeatedOperands::Lift(std::string* sql, const sql::Expr& operand) {
  if (!lifts_)
    lifts_ = MustNotBeCopied(operation_) && (SeesOuterQuery(scope_) || HasSubquery(operation_));
  // A bare value stays, so that it takes the type of what it meets.
  if (!*lifts_ || operand.kind == sql::ExprKind::kLiteral || operand.kind == sql::ExprKind::kParam)
    return;
  const size_t field = lifted_.size();
  lifted_.push_back(fmt::format("f{} := {}", field, *sql));
  *sql = fmt::format("kdb_all['f{}']", field);
}

std::string RepeatedOperands::Wrap(std::string body) {
  if (!lifted_.empty()) {
    named_.emplace_back("kdb_all", fmt::format("struct_pack({})", fmt::join(lifted_, ", ")));
    lifted_.clear();
  }
  for (; !named_.empty(); named_.pop_back()) {
    const auto& [name, value] = named_.back();
    body = fmt::format("list_extract(list_transform([{}], lambda {}: {}), 1)", value, name, body);
  }
  return body;
}

bool JoinsSubquery(const sql::Select& select) {
  const auto joins = [](const sql::ExprPtr& e) { return e != nullptr && HasSubquery(*e); };
  return joins(select.where) || std::ranges::any_of(select.items, joins, &sql::SelectItem::expr);
}

}  // namespace kalamdb::analytics
