// Visits every query, table and expression of a syntax tree, and lets a subclass replace them.
#pragma once

#include "sql/statement.h"

namespace kalamdb::sql {

class TreeWalk {
 public:
  virtual ~TreeWalk() = default;
  // Queries and DML; other statements hold no trees.
  void Walk(StatementVariant* statement);
  void Walk(ExprPtr* e);  // may hold null

 protected:
  // Before the parts of a node are visited, and afterwards. What a Leave puts in is not visited.
  virtual void EnterItem(SelectItem*) {}
  virtual void EnterExpr(ExprPtr*) {}
  virtual void LeaveExpr(ExprPtr*) {}
  virtual void LeaveTable(TableRef*) {}
  virtual void LeaveSelect(Select*) {}

 private:
  void Walk(SelectPtr* select);
  void Walk(TableRefPtr* table);
  void Walk(Window* window);
  void Walk(SelectItem* item);
  void Walk(OrderItem* item) { Walk(&item->expr); }
  void Walk(Assignment* assignment) { Walk(&assignment->value); }
  void Walk(CommonTable* table) { Walk(&table->query); }
  void Walk(GroupItem* item) { WalkEach(item->expr, item->sets); }
  template <typename Node>
  void Walk(std::vector<Node>* nodes) {
    for (Node& node : *nodes) Walk(&node);
  }
  template <typename... Parts>
  void WalkEach(Parts&... parts) {
    (Walk(&parts), ...);
  }
};

}  // namespace kalamdb::sql
