// Visits every query, table and expression of a syntax tree, and lets a subclass replace them.
#pragma once

#include <set>
#include <string>

#include "sql/statement.h"

namespace kalamdb::sql {

class TreeWalk {
 public:
  // Nodes that lie deeper than `max_depth` are not visited.
  explicit TreeWalk(uint32_t max_depth = UINT32_MAX) : levels_left_(max_depth) {}
  virtual ~TreeWalk() = default;
  // Queries and DML; other statements hold no trees.
  void Walk(StatementVariant* statement);
  void Walk(ExprPtr* e);      // may hold null
  void Walk(Select* select);  // may be null
  [[nodiscard]] bool met_too_deep() const { return met_too_deep_; }

 protected:
  // Before the parts of a node are visited, and afterwards. What a Leave puts in is not visited.
  virtual void EnterSelect(Select*) {}
  virtual void EnterTable(TableRef*) {}
  virtual void EnterItem(SelectItem*) {}
  virtual void EnterGroup(GroupItem*) {}
  virtual void EnterExpr(ExprPtr*) {}
  virtual void LeaveExpr(ExprPtr*) {}
  virtual void LeaveTable(TableRef*) {}
  virtual void LeaveSelect(Select*) {}
  // Whether the current table names a WITH query of the walked tree. Without RECURSIVE, a WITH
  // query sees only those before it.
  [[nodiscard]] bool NamesWithQuery(const TableRef& table) const {
    return table.kind == TableRef::Kind::kTable && table.schema.empty() &&
           with_names_.contains(table.table);
  }
  // Walks a query that does not see the WITH queries around the current node, such as a view's.
  void WalkApart(Select* select);

 private:
  // False: the node lies too deep.
  bool Descend();
  void Walk(SelectPtr* select) { Walk(select->get()); }
  void Walk(TableRefPtr* table);
  void Walk(Window* window);
  void Walk(SelectItem* item);
  void Walk(OrderItem* item) { Walk(&item->expr); }
  void Walk(Assignment* assignment) { Walk(&assignment->value); }
  void Walk(GroupItem* item) {
    EnterGroup(item);
    WalkEach(item->expr, item->sets);
  }
  template <typename Node>
  void Walk(std::vector<Node>* nodes) {
    for (Node& node : *nodes) Walk(&node);
  }
  template <typename... Parts>
  void WalkEach(Parts&... parts) {
    (Walk(&parts), ...);
  }

  uint32_t levels_left_;
  bool met_too_deep_ = false;
  std::multiset<std::string> with_names_;  // those that are visible
};

}  // namespace kalamdb::sql
