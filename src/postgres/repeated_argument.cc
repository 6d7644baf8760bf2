#include "postgres/repeated_argument.h"

#include <set>

#include "expr/functions.h"
#include "sql/each_expr.h"

namespace kalamdb::postgres {

Status CheckMayRepeat(sql::ExprPtr* argument) {
  std::set<const sql::Expr*> calls;
  const auto allow = [&](sql::ExprPtr* part) {
    if (!calls.empty()) sql::EachExpr([&](sql::ExprPtr* e) { calls.erase(e->get()); }).Walk(part);
  };
  sql::EachExpr([&](sql::ExprPtr* e) {
    sql::Expr& node = **e;
    if (node.kind == sql::ExprKind::kArray) allow(e);
    for (sql::OrderItem& item : node.order_by) allow(&item.expr);
    if (node.subquery != nullptr) {
      for (sql::OrderItem& item : node.subquery->order_by) allow(&item.expr);
    }
    if (node.kind == sql::ExprKind::kCall &&
        expr::VolatilityOf(node.name, node.args.size()) == expr::Volatility::kPerRow) {
      calls.insert(&node);
    }
  }).Walk(argument);
  if (calls.empty()) return {};
  return NotImplemented(
      "a function like random() would be evaluated twice here: compute the argument in a subquery "
      "in FROM");
}

}  // namespace kalamdb::postgres
