// Searches within one expression. They visit its children: the arguments, and the operand and ELSE
// of a CASE. They do not enter subqueries, windows or the clauses of an aggregate; tree_walk.h
// does.
#pragma once

#include <set>

#include "expr/functions.h"
#include "sql/ast.h"

namespace kalamdb::sql {

// Whether `test` holds for a direct child. It stops at the first one.
template <typename Test>
bool AnyChild(const Expr& e, const Test& test) {
  for (const ExprPtr& arg : e.args) {
    if (arg != nullptr && test(*arg)) return true;
  }
  return (e.operand != nullptr && test(*e.operand)) || (e.else_ != nullptr && test(*e.else_));
}

template <typename Test>
bool AllChildren(const Expr& e, const Test& test) {
  return !AnyChild(e, [&](Expr& child) { return !test(child); });
}

// Whether `test` holds for `e` or for a child at any depth.
template <typename Test>
bool AnyNode(const Expr& e, const Test& test) {
  return test(e) || AnyChild(e, [&](const Expr& child) { return AnyNode(child, test); });
}

// A call with OVER is none.
inline bool IsAggregateCall(const Expr& e) {
  if (e.kind != ExprKind::kCall || e.over != nullptr) return false;
  const expr::FunctionInfo* const function = expr::FindFunction(e.name);
  return function != nullptr && function->kind == expr::FunctionKind::kAggregate;
}

// The operands of the ANDs and ORs of a condition. Where it filters rows, NULL is as good as false
// for them.
inline std::set<const Expr*> FiltersOf(const Expr& condition) {
  if (condition.kind != ExprKind::kOperator || (condition.name != "and" && condition.name != "or"))
    return {&condition};
  std::set<const Expr*> filters;
  for (const ExprPtr& operand : condition.args) filters.merge(FiltersOf(*operand));
  return filters;
}

template <typename Test>
size_t CountNodes(const Expr& e, const Test& test) {
  size_t count = 0;
  AnyNode(e, [&](const Expr& node) {
    count += test(node) ? 1 : 0;
    return false;
  });
  return count;
}

}  // namespace kalamdb::sql
