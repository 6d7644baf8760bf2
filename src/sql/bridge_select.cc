// SELECT, VALUES, set operations, FROM.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/ascii.h"
#include "expr/functions.h"
#include "sql/bridge.h"
#include "sql/build.h"
#include "sql/expr_children.h"

namespace kalamdb::sql {
namespace {

// Queries of full-text search have their own form in FROM (TakeNamedQuery). json_object_keys is
// left out because PostgreSQL's gives a row for each key, while ours gives one array.
bool GivesOneValue(const Expr& call) {
  const expr::FunctionInfo* function = expr::FindFunction(call.name);
  return call.kind == ExprKind::kCall && function != nullptr &&
         function->kind == expr::FunctionKind::kScalar && !call.name.ends_with("tsquery") &&
         !call.name.ends_with("_object_keys");
}

// FROM f(x) becomes FROM LATERAL (SELECT f(x) AS f) f.
void MakeOneRow(TableRef* table) {
  if (table->alias.empty()) table->alias = table->function->name;
  table->kind = TableRef::Kind::kSubquery;
  table->lateral = !table->function->args.empty();
  table->subquery = std::make_unique<Select>();
  table->subquery->items.push_back({std::move(table->function), table->alias});
}

// The name that a node is, if it is one without a qualifier; else empty.
std::string_view BareName(const PgNode* node) {
  if (CaseOf(node) != PG_QUERY__NODE__NODE_COLUMN_REF || node->column_ref->n_fields != 1) return {};
  const PgNode* const field = node->column_ref->fields[0];
  return CaseOf(field) == PG_QUERY__NODE__NODE_STRING ? field->string->sval : "";
}

// The column after which an output is named, through casts, subscripts and ELSE; empty: none.
std::string_view NamingColumn(const PgNode* node) {
  for (;;) {
    if (CaseOf(node) == PG_QUERY__NODE__NODE_TYPE_CAST) {
      node = node->type_cast->arg;
    } else if (CaseOf(node) == PG_QUERY__NODE__NODE_CASE_EXPR) {
      node = node->case_expr->defresult;
    } else if (CaseOf(node) == PG_QUERY__NODE__NODE_A_INDIRECTION) {
      node = node->a_indirection->arg;
    } else if (CaseOf(node) == PG_QUERY__NODE__NODE_COLUMN_REF) {
      node = node->column_ref->fields[node->column_ref->n_fields - 1];
    } else {
      return CaseOf(node) == PG_QUERY__NODE__NODE_STRING ? node->string->sval : "";
    }
  }
}

// A bare name in ORDER BY or DISTINCT ON means an output before anything in FROM. So where an
// output is called like the query of TakeNamedQuery, `key` gets back the name that `written` is.
void PreferOutput(const PgNode* written, const Select& select, ExprPtr* key) {
  const std::string name = AsciiLower(BareName(written));
  if (name.empty() || *key == nullptr || (*key)->kind == ExprKind::kColumn) return;
  const auto is_called_so = [&](const SelectItem& item) {
    if (!item.alias.empty()) return AsciiLower(item.alias) == name;
    return item.expr->kind == ExprKind::kColumn && item.expr->path.back() == name;
  };
  if (std::ranges::any_of(select.items, is_called_so)) *key = BuildColumn({name});
}

// Expr::prefers_input of a key that is written as `name`. An alias stays first where the query
// could not be sorted by a column of that name.
bool PrefersInput(std::string_view name, const Select& select) {
  const auto is_alike = [&](const SelectItem& item) { return EqualsIgnoreCase(item.alias, name); };
  const auto alike = std::ranges::find_if(select.items, is_alike);
  if (name.empty() || alike == select.items.end() || select.distinct ||
      std::ranges::contains(select.items, name, &SelectItem::alias) ||
      AnyNode(*alike->expr, IsAggregateCall)) {
    return false;
  }
  const auto is_column = [](const ExprPtr& e) {
    return e != nullptr && e->kind == ExprKind::kColumn;
  };
  const auto is_named = [&](const Expr& e) {
    return e.kind == ExprKind::kColumn && EqualsIgnoreCase(e.path.back(), name);
  };
  const auto groups_by_it = [&](const ExprPtr& e) { return e != nullptr && is_named(*e); };
  // The last case is a column that depends on a grouped primary key.
  return select.group_by.empty() ||
         std::ranges::any_of(select.group_by, groups_by_it, &GroupItem::expr) ||
         (std::ranges::all_of(select.group_by, is_column, &GroupItem::expr) &&
          AnyNode(*alike->expr, is_named));
}

// The position, from 1, of the output with exactly this alias. 0: there is none before the first *,
// or no query can be grouped by it.
size_t PositionOfGroupAlias(std::string_view name, const Select& select) {
  for (size_t i = 0; i < select.items.size() && select.items[i].expr->kind != ExprKind::kStar;
       ++i) {
    if (select.items[i].alias != name) continue;
    const auto needs_groups = [](const Expr& e) { return IsAggregateCall(e) || e.over != nullptr; };
    return AnyNode(*select.items[i].expr, needs_groups) ? 0 : i + 1;
  }
  return 0;
}

}  // namespace

SelectPtr Bridge::ToSubquery(const PgNode* node) {
  if (CaseOf(node) != PG_QUERY__NODE__NODE_SELECT_STMT) {
    Unsupported("a data-changing statement inside a query");
    return nullptr;
  }
  return ToSelect(*node->select_stmt);
}

void Bridge::WithTables(const PgQuery__WithClause& with, Select* select) {
  select->recursive = with.recursive;
  for (const PgNode* e : PgNodes(with.ctes, with.n_ctes)) {
    if (failed()) break;
    const PgQuery__CommonTableExpr& m = *e->common_table_expr;
    if (m.search_clause != nullptr) Unsupported("SEARCH in WITH");
    if (m.cycle_clause != nullptr) Unsupported("CYCLE in WITH");
    CommonTable table;
    table.name = Name(m.ctename);
    table.column_aliases = Names({m.aliascolnames, m.n_aliascolnames});
    table.query = ToSubquery(m.ctequery);
    select->with.push_back(std::move(table));
  }
}

SelectPtr Bridge::ToSelect(const PgQuery__SelectStmt& m, bool insert_source) {
  if (failed()) return nullptr;
  auto select = std::make_unique<Select>();
  NamedQuery outer = std::exchange(named_query_, {});
  auto outer_columns = std::exchange(columns_with_capitals_, {});
  if (m.with_clause != nullptr) WithTables(*m.with_clause, select.get());
  switch (m.op) {
    case PG_QUERY__SET_OPERATION__SETOP_UNION:
      select->set_op = SetOp::kUnion;
      break;
    case PG_QUERY__SET_OPERATION__SETOP_INTERSECT:
      select->set_op = SetOp::kIntersect;
      break;
    case PG_QUERY__SET_OPERATION__SETOP_EXCEPT:
      select->set_op = SetOp::kExcept;
      break;
    default:
      break;
  }
  if (select->set_op != SetOp::kNone) {
    select->set_all = m.all;
    select->left = ToSelect(*m.larg);
    select->right = ToSelect(*m.rarg);
  } else {
    SelectBody(m, insert_source, select.get());
  }
  select->order_by = ToOrder({m.sort_clause, m.n_sort_clause});
  const auto resolve_key = [&](const PgNode* written, ExprPtr* key) {
    if (failed()) return;
    if (named_query_.call != nullptr) PreferOutput(written, *select, key);
    (*key)->prefers_input = PrefersInput(text_.RealName(BareName(written)), *select);
  };
  for (size_t i = 0; i < select->order_by.size(); ++i)
    resolve_key(m.sort_clause[i]->sort_by->node, &select->order_by[i].expr);
  for (size_t i = 0; i < select->distinct_on.size(); ++i)
    resolve_key(m.distinct_clause[i], &select->distinct_on[i]);
  if (m.limit_offset != nullptr) select->offset = ToExpr(m.limit_offset);
  if (m.limit_count != nullptr) {
    select->limit = ToExpr(m.limit_count);
    // LIMIT ALL is a NULL constant in the tree.
    if (select->limit && select->limit->kind == ExprKind::kLiteral && select->limit->value.null()) {
      select->limit = nullptr;
    }
  }
  select->with_ties = m.limit_option == PG_QUERY__LIMIT_OPTION__LIMIT_OPTION_WITH_TIES;
  select->for_update = m.n_locking_clause > 0;
  named_query_ = std::move(outer);
  columns_with_capitals_ = std::move(outer_columns);
  return select;
}

// Returns the item of FROM that it is; null: there is none.
const PgNode* Bridge::TakeNamedQuery(const PgQuery__SelectStmt& m) {
  if (m.n_from_clause < 2) return nullptr;
  for (const PgNode* item : PgNodes(m.from_clause, m.n_from_clause)) {
    if (CaseOf(item) != PG_QUERY__NODE__NODE_RANGE_FUNCTION) continue;
    const PgQuery__RangeFunction& f = *item->range_function;
    if (f.n_functions != 1 || f.ordinality || f.alias == nullptr || f.alias->n_colnames > 0)
      continue;
    const PgNodes parts = ItemsOf(f.functions[0]);
    if (parts.empty() || CaseOf(parts[0]) != PG_QUERY__NODE__NODE_FUNC_CALL) continue;
    const PgQuery__FuncCall& call = *parts[0]->func_call;
    if (!NameOf(call.funcname[call.n_funcname - 1]).ends_with("to_tsquery")) continue;
    named_query_ = {Name(f.alias->aliasname), &call};
    return item;
  }
  return nullptr;
}

void Bridge::SelectBody(const PgQuery__SelectStmt& m, bool insert_source, Select* select) {
  if (m.into_clause != nullptr) Unsupported("SELECT INTO");
  if (m.group_distinct) Unsupported("GROUP BY DISTINCT");
  const PgNode* const named_query = TakeNamedQuery(m);
  for (const PgNode* list : PgNodes(m.values_lists, m.n_values_lists)) {
    if (failed()) break;
    std::vector<ExprPtr> row;
    for (const PgNode* value : ItemsOf(list)) {
      if (failed()) break;
      if (insert_source && CaseOf(value) == PG_QUERY__NODE__NODE_SET_TO_DEFAULT) {
        row.push_back(nullptr);
      } else {
        row.push_back(ToExpr(value));
      }
    }
    CheckWidth("A row of VALUES", row.size());
    select->values.push_back(std::move(row));
  }
  for (const PgNode* e : PgNodes(m.distinct_clause, m.n_distinct_clause)) {
    if (failed()) break;
    // Plain DISTINCT is a list of one empty node.
    if (CaseOf(e) == PG_QUERY__NODE__NODE__NOT_SET) {
      select->distinct = true;
    } else {
      select->distinct_on.push_back(ToExpr(e));
    }
  }
  select->items = ToItems({m.target_list, m.n_target_list});
  for (const PgNode* item : PgNodes(m.from_clause, m.n_from_clause)) {
    if (item != named_query && !failed()) select->from.push_back(ToTable(item));
  }
  if (m.where_clause != nullptr) select->where = ToExpr(m.where_clause);
  for (const PgNode* e : PgNodes(m.group_clause, m.n_group_clause)) {
    if (failed()) break;
    // GROUP BY takes a column before an alias. But names are folded, so "Day" would find the column
    // day. A name with capitals means the alias, unless this SELECT spells a column that way.
    const std::string_view name = text_.RealName(BareName(e));
    const bool is_alias = name != AsciiLower(name) && !columns_with_capitals_.contains(name);
    if (const size_t position = is_alias ? PositionOfGroupAlias(name, *select) : 0; position != 0) {
      select->group_by.emplace_back().expr =
          BuildLiteral(Datum::Int(TypeKind::kInt, static_cast<int64_t>(position)));
    } else {
      select->group_by.push_back(ToGroupItem(e));
    }
  }
  if (m.having_clause != nullptr) select->having = ToExpr(m.having_clause);
  for (const PgNode* e : PgNodes(m.window_clause, m.n_window_clause)) {
    if (failed()) break;
    select->windows.push_back(std::move(*ToWindow(*e->window_def, false)));
  }
}

std::vector<SelectItem> Bridge::ToItems(PgNodes targets) {
  std::vector<SelectItem> items;
  for (const PgNode* node : targets) {
    if (failed()) break;
    const PgQuery__ResTarget& target = *node->res_target;
    SelectItem item;
    item.expr = ToExpr(target.val);
    item.alias = AliasName(target.name);
    // The call that stands for a named query keeps that name.
    if (item.alias.empty() && !failed() && item.expr->kind == ExprKind::kCall &&
        !BareName(target.val).empty()) {
      item.alias = named_query_.name;
    }
    // Names are folded, and clients look for "createdAt" as they wrote it.
    if (dialect_ == Dialect::kPostgres && item.alias.empty() && !failed() &&
        item.expr->kind != ExprKind::kCall) {
      std::string written = AliasName(NamingColumn(target.val));
      if (written != AsciiLower(written)) item.alias = std::move(written);
    }
    items.push_back(std::move(item));
  }
  CheckWidth("A select list", items.size());
  return items;
}

std::vector<OrderItem> Bridge::ToOrder(PgNodes elements) {
  std::vector<OrderItem> order;
  for (const PgNode* node : elements) {
    if (failed()) break;
    const PgQuery__SortBy& sort = *node->sort_by;
    OrderItem item;
    item.expr = ToExpr(sort.node);
    const int64_t direction = sort.sortby_dir;
    if (direction == PG_QUERY__SORT_BY_DIR__SORTBY_USING) Unsupported("ORDER BY ... USING");
    item.descending = direction == PG_QUERY__SORT_BY_DIR__SORTBY_DESC;
    switch (sort.sortby_nulls) {
      case PG_QUERY__SORT_BY_NULLS__SORTBY_NULLS_FIRST:
        item.nulls = OrderItem::Nulls::kFirst;
        break;
      case PG_QUERY__SORT_BY_NULLS__SORTBY_NULLS_LAST:
        item.nulls = OrderItem::Nulls::kLast;
        break;
      default:
        break;
    }
    order.push_back(std::move(item));
  }
  return order;
}

// The expressions of one element of ROLLUP, CUBE or GROUPING SETS: (a, b), a or ().
std::vector<ExprPtr> Bridge::GroupingElements(const PgNode* node) {
  if (CaseOf(node) == PG_QUERY__NODE__NODE_ROW_EXPR) {
    return ToExprs({node->row_expr->args, node->row_expr->n_args});
  }
  std::vector<ExprPtr> list;
  if (CaseOf(node) == PG_QUERY__NODE__NODE_GROUPING_SET) {
    if (node->grouping_set->kind != PG_QUERY__GROUPING_SET_KIND__GROUPING_SET_EMPTY) {
      Unsupported("nested grouping sets");
    }
  } else {
    list.push_back(ToExpr(node));
  }
  return list;
}

GroupItem Bridge::ToGroupItem(const PgNode* node) {
  GroupItem item;
  if (CaseOf(node) != PG_QUERY__NODE__NODE_GROUPING_SET) {
    item.expr = ToExpr(node);
    return item;
  }
  const PgQuery__GroupingSet& m = *node->grouping_set;
  switch (m.kind) {
    case PG_QUERY__GROUPING_SET_KIND__GROUPING_SET_ROLLUP:
      item.kind = GroupItem::Kind::kRollup;
      break;
    case PG_QUERY__GROUPING_SET_KIND__GROUPING_SET_CUBE:
      item.kind = GroupItem::Kind::kCube;
      break;
    case PG_QUERY__GROUPING_SET_KIND__GROUPING_SET_SETS:
      item.kind = GroupItem::Kind::kSets;
      break;
    case PG_QUERY__GROUPING_SET_KIND__GROUPING_SET_EMPTY:  // GROUP BY (): one group of everything
      item.kind = GroupItem::Kind::kSets;
      item.sets.emplace_back();
      return item;
    default:
      Unsupported("this kind of grouping set");
      return item;
  }
  for (const PgNode* e : PgNodes(m.content, m.n_content)) {
    if (failed()) break;
    item.sets.push_back(GroupingElements(e));
  }
  return item;
}

void Bridge::TakeAlias(const PgQuery__Alias* alias, TableRef* table) {
  if (alias == nullptr) return;
  table->alias = Name(alias->aliasname);
  table->column_aliases = Names({alias->colnames, alias->n_colnames});
}

std::vector<TableRefPtr> Bridge::ToTables(PgNodes items) {
  std::vector<TableRefPtr> tables;
  for (const PgNode* item : items) {
    if (failed()) break;
    tables.push_back(ToTable(item));
  }
  return tables;
}

TableRefPtr Bridge::ToTable(const PgNode* node) {
  auto table = std::make_unique<TableRef>();
  switch (CaseOf(node)) {
    case PG_QUERY__NODE__NODE_RANGE_VAR: {
      const PgQuery__RangeVar& m = *node->range_var;
      const std::string catalog = Name(m.catalogname);
      if (!catalog.empty() && catalog != "kalam") {
        Refuse(fmt::format("Unknown catalog '{}'", catalog), Location(m.location));
      }
      if (!m.inh && dialect_ != Dialect::kPostgres) Unsupported("ONLY");
      table->schema = Name(m.schemaname);
      table->table = Name(m.relname);
      table->location = Location(m.location);
      TakeAlias(m.alias, table.get());
      return table;
    }
    case PG_QUERY__NODE__NODE_RANGE_SUBSELECT: {
      const PgQuery__RangeSubselect& m = *node->range_subselect;
      table->lateral = m.lateral;
      table->subquery = ToSubquery(m.subquery);
      const bool values = table->subquery != nullptr && !table->subquery->values.empty();
      table->kind = values ? TableRef::Kind::kValues : TableRef::Kind::kSubquery;
      TakeAlias(m.alias, table.get());
      return table;
    }
    case PG_QUERY__NODE__NODE_JOIN_EXPR:
      return ToJoin(*node->join_expr);
    case PG_QUERY__NODE__NODE_RANGE_FUNCTION:
      return ToTableFunction(*node->range_function);
    case PG_QUERY__NODE__NODE_RANGE_TABLE_SAMPLE:
      Unsupported("TABLESAMPLE");
      return table;
    default:
      Unsupported(fmt::format("a FROM item of kind {}", static_cast<int>(CaseOf(node))));
      return table;
  }
}

TableRefPtr Bridge::ToJoin(const PgQuery__JoinExpr& m) {
  auto table = std::make_unique<TableRef>();
  table->kind = TableRef::Kind::kJoin;
  table->natural = m.is_natural;
  table->left = ToTable(m.larg);
  if (failed()) return table;
  table->right = ToTable(m.rarg);
  if (m.quals != nullptr) table->on = ToExpr(m.quals);
  table->using_columns = Names({m.using_clause, m.n_using_clause});
  if (m.join_using_alias != nullptr || m.alias != nullptr) Unsupported("an alias of a join");
  switch (m.jointype) {
    case PG_QUERY__JOIN_TYPE__JOIN_INNER: {
      const bool conditional = table->natural || table->on || !table->using_columns.empty();
      table->join = conditional ? JoinKind::kInner : JoinKind::kCross;
      break;
    }
    case PG_QUERY__JOIN_TYPE__JOIN_LEFT:
      table->join = JoinKind::kLeft;
      break;
    case PG_QUERY__JOIN_TYPE__JOIN_RIGHT:
      table->join = JoinKind::kRight;
      break;
    case PG_QUERY__JOIN_TYPE__JOIN_FULL:
      table->join = JoinKind::kFull;
      break;
    default:
      Unsupported("this kind of join");
  }
  return table;
}

TableRefPtr Bridge::ToTableFunction(const PgQuery__RangeFunction& m) {
  auto table = std::make_unique<TableRef>();
  table->kind = TableRef::Kind::kFunction;
  table->lateral = m.lateral;
  table->with_ordinality = m.ordinality;
  if (m.n_coldeflist > 0) Unsupported("column definitions of a table function");
  if (m.n_functions != 1) {
    Unsupported("ROWS FROM with several functions");
    return table;
  }
  // A list of the call and its column definitions.
  const PgNodes item = ItemsOf(m.functions[0]);
  const PgNode* call = item.empty() ? nullptr : item[0];
  if (CaseOf(call) == PG_QUERY__NODE__NODE_FUNC_CALL) {
    table->function = ToCall(*call->func_call);
  } else if (CaseOf(call) == PG_QUERY__NODE__NODE_SQLVALUE_FUNCTION) {
    table->function = ToExpr(call);
  } else {
    Unsupported("a FROM item that is no table, query or function");
  }
  TakeAlias(m.alias, table.get());
  if (!failed() && !table->with_ordinality && GivesOneValue(*table->function)) {
    MakeOneRow(table.get());
  }
  return table;
}

}  // namespace kalamdb::sql
