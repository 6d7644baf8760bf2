// See clone_ast.h. Every member of every node of sql/ast.h is copied here.
#include "binder/clone_ast.h"

namespace kalamdb::query {
namespace {

sql::ExprPtr Copy(const sql::ExprPtr& e) { return e == nullptr ? nullptr : CloneExpr(*e); }
sql::SelectPtr Copy(const sql::SelectPtr& s) { return s == nullptr ? nullptr : CloneSelect(*s); }

std::vector<sql::ExprPtr> Copy(const std::vector<sql::ExprPtr>& list) {
  std::vector<sql::ExprPtr> copy;
  copy.reserve(list.size());
  for (const sql::ExprPtr& e : list) copy.push_back(Copy(e));
  return copy;
}

std::vector<sql::OrderItem> Copy(const std::vector<sql::OrderItem>& list) {
  std::vector<sql::OrderItem> copy;
  copy.reserve(list.size());
  for (const sql::OrderItem& item : list) {
    sql::OrderItem to;
    to.expr = Copy(item.expr);
    to.descending = item.descending;
    to.nulls = item.nulls;
    copy.push_back(std::move(to));
  }
  return copy;
}

sql::FrameBound Copy(const sql::FrameBound& bound) {
  sql::FrameBound copy;
  copy.kind = bound.kind;
  copy.offset = Copy(bound.offset);
  return copy;
}

sql::Window Copy(const sql::Window& w) {
  sql::Window copy;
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

sql::ExprPtr CloneExpr(const sql::Expr& e) {
  auto copy = std::make_unique<sql::Expr>();
  copy->kind = e.kind;
  copy->name = e.name;
  copy->text = e.text;
  copy->value = e.value;
  copy->number = e.number;
  copy->path = e.path;
  copy->args = Copy(e.args);
  copy->distinct = e.distinct;
  copy->star = e.star;
  copy->order_by = Copy(e.order_by);
  copy->within_group = e.within_group;
  copy->filter = Copy(e.filter);
  if (e.over != nullptr) copy->over = std::make_unique<sql::Window>(Copy(*e.over));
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

sql::TableRefPtr CloneTable(const sql::TableRef& from) {
  auto copy = std::make_unique<sql::TableRef>();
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

sql::SelectPtr CloneSelect(const sql::Select& s) {
  auto copy = std::make_unique<sql::Select>();
  for (const sql::CommonTable& with : s.with) {
    sql::CommonTable to;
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
  for (const std::vector<sql::ExprPtr>& row : s.values) copy->values.push_back(Copy(row));
  copy->distinct = s.distinct;
  copy->distinct_on = Copy(s.distinct_on);
  for (const sql::SelectItem& item : s.items) {
    copy->items.push_back({Copy(item.expr), item.alias});
  }
  for (const sql::TableRefPtr& from : s.from) copy->from.push_back(CloneTable(*from));
  copy->where = Copy(s.where);
  for (const sql::GroupItem& item : s.group_by) {
    sql::GroupItem to;
    to.kind = item.kind;
    to.expr = Copy(item.expr);
    for (const std::vector<sql::ExprPtr>& set : item.sets) to.sets.push_back(Copy(set));
    copy->group_by.push_back(std::move(to));
  }
  copy->having = Copy(s.having);
  for (const sql::Window& window : s.windows) copy->windows.push_back(Copy(window));
  copy->order_by = Copy(s.order_by);
  copy->limit = Copy(s.limit);
  copy->offset = Copy(s.offset);
  copy->with_ties = s.with_ties;
  copy->for_update = s.for_update;
  return copy;
}

}  // namespace kalamdb::query
