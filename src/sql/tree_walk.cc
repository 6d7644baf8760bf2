#include "sql/tree_walk.h"

namespace kalamdb::sql {

bool TreeWalk::Descend() {
  if (levels_left_ == 0) {
    met_too_deep_ = true;
    return false;
  }
  --levels_left_;
  return true;
}

void TreeWalk::Walk(StatementVariant* statement) {
  if (auto* select = std::get_if<SelectPtr>(statement)) {
    Walk(select);
  } else if (auto* insert = std::get_if<Insert>(statement)) {
    WalkEach(insert->source, insert->returning);
    if (insert->on_conflict) WalkEach(insert->on_conflict->set, insert->on_conflict->where);
  } else if (auto* update = std::get_if<Update>(statement)) {
    WalkEach(update->from, update->set, update->where, update->returning);
  } else if (auto* del = std::get_if<Delete>(statement)) {
    WalkEach(del->from, del->where, del->returning);
  }
}

void TreeWalk::Walk(ExprPtr* e) {
  if (*e == nullptr || !Descend()) return;
  EnterExpr(e);
  Expr& node = **e;
  WalkEach(node.operand, node.args, node.else_, node.order_by, node.filter, node.subquery);
  if (node.over != nullptr) Walk(node.over.get());
  LeaveExpr(e);
  ++levels_left_;
}

void TreeWalk::Walk(Select* select) {
  if (select == nullptr || !Descend()) return;
  Select& s = *select;
  EnterSelect(&s);
  std::vector<std::string> names;
  for (const CommonTable& table : s.with) names.push_back(table.name);
  if (s.recursive) with_names_.insert(names.begin(), names.end());
  for (CommonTable& table : s.with) {
    Walk(&table.query);
    if (!s.recursive) with_names_.insert(table.name);
  }
  WalkEach(s.left, s.right, s.values, s.from, s.distinct_on, s.items, s.where, s.group_by, s.having,
           s.windows, s.order_by, s.limit, s.offset);
  for (const std::string& name : names) with_names_.erase(with_names_.find(name));
  LeaveSelect(&s);
  ++levels_left_;
}

void TreeWalk::WalkApart(Select* select) {
  std::multiset<std::string> around;
  around.swap(with_names_);
  Walk(select);
  with_names_.swap(around);
}

void TreeWalk::Walk(TableRefPtr* table) {
  if (*table == nullptr || !Descend()) return;
  TableRef& t = **table;
  EnterTable(&t);
  WalkEach(t.subquery, t.left, t.right, t.on);
  if (t.function != nullptr) Walk(&t.function->args);
  LeaveTable(&t);
  ++levels_left_;
}

void TreeWalk::Walk(Window* window) {
  WalkEach(window->partition_by, window->order_by, window->start.offset, window->end.offset);
}

void TreeWalk::Walk(SelectItem* item) {
  EnterItem(item);
  Walk(&item->expr);
}

}  // namespace kalamdb::sql
