#include "sql/repeated_argument.h"

#include <set>

#include "expr/functions.h"
#include "sql/each_expr.h"

namespace kalamdb::sql {

Status CheckMayRepeat(ExprPtr* argument) {
  std::set<const Expr*> calls;
  const auto allow = [&](ExprPtr* part) {
    if (!calls.empty()) EachExpr([&](ExprPtr* e) { calls.erase(e->get()); }).Walk(part);
  };
  EachExpr([&](ExprPtr* e) {
    Expr& node = **e;
    if (node.kind == ExprKind::kArray) allow(e);
    for (OrderItem& item : node.order_by) allow(&item.expr);
    if (node.subquery != nullptr) {
      for (OrderItem& item : node.subquery->order_by) allow(&item.expr);
    }
    if (node.kind == ExprKind::kCall &&
        expr::VolatilityOf(node.name, node.args.size()) == expr::Volatility::kPerRow) {
      calls.insert(&node);
    }
  }).Walk(argument);
  if (calls.empty()) return {};
  return NotImplemented(
      "a function like random() would be evaluated twice here: compute the argument in a subquery "
      "in FROM");
}

}  // namespace kalamdb::sql
