// What the primary keys of stored tables add to DuckDB's GROUP BY.
#include <set>

#include "duckdb_sql/sql_writer.h"

namespace kalamdb::analytics {
namespace {

// ScopeColumn::sql of the columns that GROUP BY lists outside of grouping sets, by name, alias or
// position.
std::set<std::string> GroupedColumns(const sql::Select& select, const Scope& scope,
                                     const std::vector<Fragment>& items,
                                     const std::vector<ScopeColumn>& outputs) {
  std::set<std::string> columns;
  for (const sql::GroupItem& group : select.group_by) {
    if (group.kind != sql::GroupItem::Kind::kExpr) continue;
    const sql::Expr& e = *group.expr;
    const size_t position = e.whole_number() ? static_cast<size_t>(*e.whole_number())
                                             : GroupedOutputPosition(e, scope, outputs);
    if (position != 0) {
      columns.insert(items[position - 1].sql);  // WriteGroupBy has checked the position
    } else if (e.kind == sql::ExprKind::kColumn) {
      const Result<ResolvedColumn> found = ResolveColumn(scope, e.path);
      if (found.ok() && found->local) columns.insert(found->column.sql);
    }
  }
  return columns;
}

bool IsGroupedByKey(const Relation& relation, const ScanSource& scan,
                    const std::set<std::string>& grouped) {
  const catalog::TableInfo* const table = scan.lookup.table.get();
  // Events and deleted rows may share a key.
  if (table == nullptr || table->kind == TableKind::kStream || scan.spec.include_deleted)
    return false;
  bool has_key = false;
  for (const ScopeColumn& column : relation.columns) {
    const std::optional<size_t> ordinal = table->schema->Find(column.name);
    if (!ordinal || !table->IsInPrimaryKey(table->schema->column(*ordinal))) continue;
    if (!grouped.contains(column.sql)) return false;
    has_key = true;
  }
  return has_key && (table->PrimaryIndex() == nullptr || !table->PrimaryIndex()->building);
}

}  // namespace

std::string SqlWriter::DependentGroups(const sql::Select& select, const Scope& scope,
                                       const std::vector<Fragment>& items,
                                       const std::vector<ScopeColumn>& outputs,
                                       std::string_view sets) const {
  const std::set<std::string> grouped = GroupedColumns(select, scope, items, outputs);
  if (grouped.empty()) return {};
  std::set<std::string_view> shown;
  for (const Fragment& item : items) shown.insert(item.sql);
  std::string sql;
  for (const Relation* const relation : scope.relations) {
    if (relation->scan < 0 || relation->renamed) continue;
    const ScanSource& scan = statement_.scans[static_cast<size_t>(relation->scan)];
    if (!IsGroupedByKey(*relation, scan, grouped)) continue;
    for (const ScopeColumn& column : relation->columns) {
      const bool used = shown.contains(column.sql) || named_columns_.contains(column.sql);
      // A column of a grouping set has to stay out, or it would not be NULL in the subtotals.
      if (used && !grouped.contains(column.sql) && !sets.contains(column.sql))
        sql += ", " + column.sql;
    }
  }
  return sql;
}

}  // namespace kalamdb::analytics
