// Every member of every node of sql/ast.h is copied here.
#include "sql/clone.h"

namespace kalamdb::sql {
namespace {

ExprPtr Copy(const ExprPtr& e) { return e == nullptr ? nullptr : CloneExpr(*e); }
SelectPtr Copy(const SelectPtr& s) { return s == nullptr ? nullptr : CloneSelect(*s); }

std::vector<ExprPtr> Copy(const std::vector<ExprPtr>& list) {
  std::vector<ExprPtr> copy;
  copy.reserve(list.size());
  for (const ExprPtr& e : list) copy.push_back(Copy(e));
  return copy;
}

std::vector<OrderItem> Copy(const std::vector<OrderItem>& list) {
  std::vector<OrderItem> copy;
  copy.reserve(list.size());
  for (const OrderItem& item : list) {
    OrderItem to;
    to.expr = Copy(item.expr);
    to.descending = item.descending;
    to.nulls = item.nulls;
    copy.push_back(std::move(to));
  }
  return copy;
}

FrameBound Copy(const FrameBound& bound) {
  FrameBound copy;
  copy.kind = bound.kind;
  copy.offset = Copy(bound.offset);
  return copy;
}

Window Copy(const Window& w) {
  Window copy;
  copy.name = w.name;
  copy.refname = w.refname;
  copy.partition_by = Copy(w.partition_by);
  copy.order_by = Copy(w.order_by);
  copy.has_frame = w.has_frame;
  copy.mode = w.mode;
  copy.start = Copy(w.start);
  copy.end = Copy(w.end);
  copy.exclude = w.exclude;
  return copy;
}

}  // namespace

ExprPtr CloneExpr(const Expr& e) {
  auto copy = std::make_unique<Expr>();
  copy->kind = e.kind;
  copy->name = e.name;
  copy->text = e.text;
  copy->value = e.value;
  copy->number = e.number;
  copy->path = e.path;
  copy->args = Copy(e.args);
  copy->prefers_input = e.prefers_input;
  copy->distinct = e.distinct;
  copy->star = e.star;
  copy->order_by = Copy(e.order_by);
  copy->within_group = e.within_group;
  copy->filter = Copy(e.filter);
  if (e.over != nullptr) copy->over = std::make_unique<Window>(Copy(*e.over));
  copy->operand = Copy(e.operand);
  copy->else_ = Copy(e.else_);
  copy->type = e.type;
  copy->array_depth = e.array_depth;
  copy->is_try = e.is_try;
  copy->sublink = e.sublink;
  copy->subquery = Copy(e.subquery);
  copy->except = e.except;
  copy->location = e.location;
  return copy;
}

TableRefPtr CloneTable(const TableRef& from) {
  auto copy = std::make_unique<TableRef>();
  copy->kind = from.kind;
  copy->schema = from.schema;
  copy->table = from.table;
  copy->alias = from.alias;
  copy->column_aliases = from.column_aliases;
  copy->lateral = from.lateral;
  copy->subquery = Copy(from.subquery);
  copy->function = Copy(from.function);
  copy->with_ordinality = from.with_ordinality;
  copy->join = from.join;
  copy->natural = from.natural;
  if (from.left != nullptr) copy->left = CloneTable(*from.left);
  if (from.right != nullptr) copy->right = CloneTable(*from.right);
  copy->on = Copy(from.on);
  copy->using_columns = from.using_columns;
  copy->location = from.location;
  return copy;
}

SelectPtr CloneSelect(const Select& s) {
  auto copy = std::make_unique<Select>();
  for (const CommonTable& with : s.with) {
    CommonTable to;
    to.name = with.name;
    to.column_aliases = with.column_aliases;
    to.query = Copy(with.query);
    copy->with.push_back(std::move(to));
  }
  copy->recursive = s.recursive;
  copy->set_op = s.set_op;
  copy->set_all = s.set_all;
  copy->left = Copy(s.left);
  copy->right = Copy(s.right);
  for (const std::vector<ExprPtr>& row : s.values) copy->values.push_back(Copy(row));
  copy->distinct = s.distinct;
  copy->distinct_on = Copy(s.distinct_on);
  for (const SelectItem& item : s.items) {
    copy->items.push_back({Copy(item.expr), item.alias});
  }
  for (const TableRefPtr& from : s.from) copy->from.push_back(CloneTable(*from));
  copy->where = Copy(s.where);
  for (const GroupItem& item : s.group_by) {
    GroupItem to;
    to.kind = item.kind;
    to.expr = Copy(item.expr);
    for (const std::vector<ExprPtr>& set : item.sets) to.sets.push_back(Copy(set));
    copy->group_by.push_back(std::move(to));
  }
  copy->having = Copy(s.having);
  for (const Window& window : s.windows) copy->windows.push_back(Copy(window));
  copy->order_by = Copy(s.order_by);
  copy->limit = Copy(s.limit);
  copy->offset = Copy(s.offset);
  copy->with_ties = s.with_ties;
  copy->for_update = s.for_update;
  return copy;
}

}  // namespace kalamdb::sql
