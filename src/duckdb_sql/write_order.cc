// ORDER BY, and the order that a sorted table hands to the query that reads it (RowOrder).
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "duckdb_sql/repeated_operands.h"
#include "duckdb_sql/sql_writer.h"

namespace kalamdb::analytics {
namespace {

// Whether a further column would change which rows are equal.
bool ComparesRows(const sql::Select& select) {
  return select.distinct && select.distinct_on.empty();
}

}  // namespace

std::string SqlWriter::AddHidden(std::string sql, Query* query) {
  ++size_.expressions;
  return query->hidden.emplace_back(QuoteName(UniqueName("order")), std::move(sql)).name;
}

void SqlWriter::KeepInputOrder(const sql::Select& select, const Scope& scope, bool is_correlated,
                               Rows rows, Query* query) {
  const LevelState& level = *scope.level;
  if (level.input_order.empty() || level.lends_aggregates || level.has_window_keys ||
      level.has_series || ComparesRows(select) || rows == Rows::kRelation)
    return;
  RowOrder keys = level.input_order;
  // So that the pages of a LIMIT fit together where the keys are equal.
  const std::vector<ScopeColumn>& input = scope.relations[0]->columns;
  if (const auto key = std::ranges::find(input, OrderRole::kKey, &ScopeColumn::order);
      key != input.end())
    keys.push_back({key->sql});
  const bool chooses_rows = !select.distinct_on.empty();
  if (!select.order_by.empty()) {
    if (!chooses_rows) return;
    for (const OrderKey& key : OrderKey::Of(keys))
      query->sql += fmt::format(", {} {}", key.sql, key.Direction());
    return;
  }
  // DuckDB makes joins of subqueries, and groups of DISTINCT ON and ARRAY(). Without those, and
  // without windows, the order stays.
  if (is_correlated || JoinsSubquery(select) || chooses_rows || rows == Rows::kElements ||
      level.has_windows)
    query->sql += " " + OrderBy(OrderKey::Of(keys));
  if (rows != Rows::kTable) return;
  query->order = level.input_order;
  for (SortedColumn& column : query->order) column.sql = AddHidden(std::move(column.sql), query);
}

Status SqlWriter::WriteOrderBy(const sql::Select& select, Scope* scope, Rows rows, Query* query) {
  const std::vector<sql::OrderItem>& order = select.order_by;
  const std::vector<ScopeColumn>& columns = query->columns;
  std::string* const sql = &query->sql;
  bool tells_order = rows == Rows::kTable;
  const std::vector<ScopeColumn>& outputs = scope != nullptr ? *scope->level->outputs : columns;
  for (size_t i = 0; i < order.size(); ++i) {
    const sql::OrderItem& item = order[i];
    ordered_ = true;
    *sql += i > 0 ? ", " : " ORDER BY ";
    KDB_ASSIGN_OR_RETURN(const size_t position,
                         OrderedOutputPosition(*item.expr, "ORDER BY", scope, outputs));
    if (position == 0 && item.expr->kind == sql::ExprKind::kLiteral)
      return InvalidSql("non-integer constant in ORDER BY");
    std::string column;
    if (position != 0) {
      *sql += std::to_string(position);
      column = columns[position - 1].sql;
    } else if (scope == nullptr) {
      if (item.expr->kind == sql::ExprKind::kColumn) {
        return Status(ErrorCode::kColumnNotFound,
                      fmt::format("No field named {}.", fmt::join(item.expr->path, ".")))
            .At(item.expr->location);
      }
      return InvalidSql("ORDER BY of a set operation names output columns or positions");
    } else {
      KDB_ASSIGN_OR_RETURN(const std::string key, WriteKey(*item.expr, *scope));
      const auto same = std::ranges::find(outputs, key, &ScopeColumn::sql);
      tells_order = tells_order && (same != outputs.end() || !ComparesRows(select));
      // A second call of a volatile function would sort by other values than the output has.
      if (!tells_order && (same == outputs.end() || !IsVolatile(*item.expr))) {
        *sql += key;
      } else if (same != outputs.end()) {
        const auto index = static_cast<size_t>(same - outputs.begin());
        column = columns[index].sql;
        *sql += std::to_string(index + 1);
      } else {
        column = AddHidden(key, query);
        *sql += std::to_string(columns.size() + query->hidden.size());
      }
    }
    const OrderKey direction = OrderKey::Of(item);
    *sql += " " + direction.Direction();
    if (tells_order) query->order.push_back({column, direction.descending, direction.nulls_first});
  }
  return Status::Ok();
}

}  // namespace kalamdb::analytics
