// The select list: its items, what * stands for, and the names of the outputs.
#include <algorithm>
#include <utility>

#include "base/ascii.h"
#include "binder/binder.h"
#include "duckdb_sql/sql_writer.h"

namespace kalamdb::analytics {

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
    columns->push_back(std::move(column));
    items->push_back(std::move(written));
  }
  if (items->empty()) return InvalidSql("SELECT without columns");
  return CheckRowWidth("A select list", items->size());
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
