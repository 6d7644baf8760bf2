// The select list: its items, what * stands for, and the names of the outputs.
#include <algorithm>
#include <utility>

#include "base/ascii.h"
#include "binder/binder.h"
#include "duckdb_sql/repeated_operands.h"
#include "duckdb_sql/sql_writer.h"
#include "sql/expr_children.h"

namespace kalamdb::analytics {
namespace {

// Whether the node takes its value from the rows of the query, or makes rows.
bool NeedsRows(const sql::Expr& e) {
  if (e.kind != sql::ExprKind::kCall)
    return e.kind == sql::ExprKind::kColumn || e.kind == sql::ExprKind::kSubquery;
  const expr::FunctionInfo* const function = expr::FindFunction(e.name);
  return function != nullptr && function->kind != expr::FunctionKind::kScalar;
}

// Calls within aggregates, windows and subqueries do not count: they are made before the sort.
bool MovesSequence(const sql::Expr& e) {
  return (e.kind == sql::ExprKind::kCall && expr::ChangesSequence(e.name)) ||
         (!NeedsRows(e) && sql::AnyChild(e, MovesSequence));
}

}  // namespace

Status SqlWriter::WriteItems(const sql::Select& select, Rows rows, Scope& scope,
                             std::vector<Fragment>* items, std::vector<ScopeColumn>* columns) {
  for (const sql::SelectItem& item : select.items) {
    if (item.expr->kind == sql::ExprKind::kStar) {
      KDB_RETURN_IF_ERROR(ExpandStar(*item.expr, scope, items, columns));
      continue;
    }
    const ColumnUses before = CountColumnUses(scope);
    const bool stored = rows == Rows::kResult && options_.outputs_stored;
    if (stored) text_as_element_.clear();
    KDB_ASSIGN_OR_RETURN(Fragment written, WriteExpr(*item.expr, scope));
    // A column that was declared as an array is a text, so all of it would be one element.
    if (stored && !text_as_element_.empty() && (!written.type || written.Is(TypeKind::kList))) {
      return InvalidSql(
          fmt::format("|| cannot tell whether {0} holds an array or one element: cast it to its "
                      "array type, as in {0}::text[], or write ARRAY[{0}]",
                      text_as_element_));
    }
    const ColumnUses after = CountColumnUses(scope);
    ScopeColumn column;
    if (written.column) column = *written.column;
    column.scan = -1;
    column.system = false;  // it was asked for
    column.name = query::OutputName(item);
    column.type = written.type;
    if (written.type && rows == Rows::kResult) {
      column.type = query::OutputType(*item.expr, *written.type, options_.dialect);
    }
    column.text_value = written.text_value;
    column.interval = written.interval;
    column.masked = written.masked;
    column.shape = written.shape;
    column.uses_own = after.own != before.own;
    column.uses_outer = after.outer != before.outer;
    if (MovesSequence(*item.expr)) scope.level->numbering.emplace(items->size(), item.expr.get());
    columns->push_back(std::move(column));
    items->push_back(std::move(written));
  }
  if (items->empty()) return InvalidSql("SELECT without columns");
  return CheckRowWidth("A select list", items->size());
}

Result<std::set<size_t>> SqlWriter::FindLateOutputs(const sql::Select& select, const Scope& scope,
                                                    const std::vector<ScopeColumn>& outputs) {
  std::set<size_t> late;
  const auto& numbering = scope.level->numbering;
  if (numbering.empty() || select.distinct) return late;
  // KeepInputOrder sorts these rows again.
  const LevelState& level = *scope.level;
  const bool is_sorted_again =
      !level.input_order.empty() && !level.groups && !level.aggregates && JoinsSubquery(select);
  if (select.order_by.empty() && !is_sorted_again) return late;
  // A key is needed before the sort.
  const auto is_ordered = [&](const sql::ExprPtr& key) {
    const Result<size_t> position = OrderedOutputPosition(*key, "ORDER BY", &scope, outputs);
    return (position.ok() && numbering.contains(*position - 1)) || MovesSequence(*key);
  };
  const auto is_grouped = [&](const sql::ExprPtr& key) {
    return key != nullptr &&
           (key->whole_number() || GroupedOutputPosition(*key, scope, outputs) != 0 ||
            MovesSequence(*key)) &&
           is_ordered(key);
  };
  if (std::ranges::any_of(select.order_by, is_ordered, &sql::OrderItem::expr) ||
      std::ranges::any_of(select.distinct_on, is_ordered) ||
      std::ranges::any_of(select.group_by, is_grouped, &sql::GroupItem::expr)) {
    return late;
  }
  for (const auto& [index, e] : numbering) {
    if (sql::AnyNode(*e, NeedsRows)) {
      return NotImplemented(
          "nextval or setval together with values of the rows in one output of this sorted query; "
          "put ORDER BY into a subquery, and call it in a plain SELECT around that");
    }
    late.insert(index);
  }
  return late;
}

void SqlWriter::AddLateOutputs(const std::set<size_t>& late, const std::vector<Fragment>& items,
                               Query* query) {
  if (late.empty()) return;
  std::vector<std::string> outputs;
  for (size_t i = 0; i < items.size(); ++i) {
    const std::string& name = query->columns[i].sql;
    outputs.push_back(late.contains(i) ? items[i].sql + " AS " + name : name);
  }
  for (const Query::Hidden& hidden : query->hidden) outputs.push_back(hidden.name);
  query->sql = fmt::format("SELECT {} FROM ({}) AS {}{}", fmt::join(outputs, ", "), query->sql,
                           QuoteName(UniqueName("sorted")), kOnOneThread);
}

Status SqlWriter::ExpandStar(const sql::Expr& star, const Scope& scope,
                             std::vector<Fragment>* items, std::vector<ScopeColumn>* columns) {
  const std::vector<ScopeColumn>* all = &scope.star;
  if (!star.path.empty()) {
    KDB_ASSIGN_OR_RETURN(const Relation* relation,
                         ResolveRelation(scope, star.path).At(star.location));
    all = &relation->columns;
  } else if (scope.relations.empty()) {
    return InvalidSql("SELECT * with no tables specified is not valid");
  }
  for (const std::string& name : star.except) {
    if (std::none_of(all->begin(), all->end(),
                     [&](const ScopeColumn& c) { return EqualsIgnoreCase(c.name, name); })) {
      return Status(ErrorCode::kColumnNotFound, fmt::format("No field named {}.", name))
          .At(star.location);
    }
  }
  for (const ScopeColumn& column : *all) {
    const bool left_out =
        std::any_of(star.except.begin(), star.except.end(),
                    [&](const std::string& name) { return EqualsIgnoreCase(column.name, name); });
    if (left_out || (column.system && scope.level->declared_columns)) continue;
    KDB_RETURN_IF_ERROR(CheckRowWidth("A select list", items->size() + 1));
    size_.expressions += 1 + column.name.size() / kNameBytesPerExpression;
    Fragment item = Fragment::ValueOf(column, column.sql);
    item.masked = column.masked;
    item.column = column;
    items->push_back(std::move(item));
    columns->push_back(column);
    columns->back().scan = -1;
  }
  return Status::Ok();
}

}  // namespace kalamdb::analytics
