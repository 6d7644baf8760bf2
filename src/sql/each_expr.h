// A walk over a syntax tree for callers that need only its expressions.
#pragma once

#include <functional>
#include <utility>

#include "sql/tree_walk.h"

namespace kalamdb::sql {

// Calls a function for each expression of a tree, the innermost first.
class EachExpr final : public TreeWalk {
 public:
  explicit EachExpr(std::function<void(ExprPtr*)> visit) : visit_(std::move(visit)) {}
  [[nodiscard]] bool in_subquery() const { return subqueries_ != 0; }

 private:
  void EnterSelect(Select*) override { ++subqueries_; }
  void LeaveSelect(Select*) override { --subqueries_; }
  void LeaveExpr(ExprPtr* e) override { visit_(e); }
  const std::function<void(ExprPtr*)> visit_;
  int subqueries_ = 0;
};

}  // namespace kalamdb::sql
