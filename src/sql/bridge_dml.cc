// INSERT, UPDATE and DELETE.
#include <fmt/format.h>

#include <unordered_set>

#include "sql/bridge.h"

namespace kalamdb::sql {

std::vector<Assignment> Bridge::ToAssignments(PgNodes targets) {
  std::vector<Assignment> assignments;
  std::unordered_set<std::string> seen;
  for (const PgNode* node : targets) {
    if (failed()) break;
    const PgQuery__ResTarget& target = *node->res_target;
    if (target.n_indirection > 0) Unsupported("assignment to a part of a column");
    Assignment a;
    a.column = Name(target.name);
    a.location = Location(target.location);
    if (!seen.insert(a.column).second) {
      Refuse(fmt::format("Column '{}' is assigned more than once", a.column), a.location);
    }
    const PgNode* value = target.val;
    if (CaseOf(value) != PG_QUERY__NODE__NODE_SET_TO_DEFAULT) a.value = ToExpr(value);
    assignments.push_back(std::move(a));
  }
  return assignments;
}

OnConflict Bridge::ToOnConflict(const PgQuery__OnConflictClause& m) {
  OnConflict on;
  on.do_nothing = m.action == PG_QUERY__ON_CONFLICT_ACTION__ONCONFLICT_NOTHING;
  if (m.infer != nullptr) {
    const PgQuery__InferClause& infer = *m.infer;
    if (*infer.conname != '\0') Unsupported("ON CONFLICT ON CONSTRAINT");
    if (infer.where_clause != nullptr) Unsupported("WHERE in the target of ON CONFLICT");
    for (const PgNode* e : PgNodes(infer.index_elems, infer.n_index_elems)) {
      const PgQuery__IndexElem& element = *e->index_elem;
      std::string column = Name(element.name);
      if (column.empty()) Unsupported("an expression as the target of ON CONFLICT");
      on.target.push_back(std::move(column));
    }
  }
  on.set = ToAssignments({m.target_list, m.n_target_list});
  if (m.where_clause != nullptr) on.where = ToExpr(m.where_clause);
  return on;
}

Insert Bridge::ToInsert(const PgQuery__InsertStmt& m) {
  Insert insert;
  std::string alias;
  TargetTable(*m.relation, &insert.schema, &insert.table, &alias, &insert.location);
  if (!alias.empty()) Unsupported("an alias of the target of INSERT");
  if (m.override == PG_QUERY__OVERRIDING_KIND__OVERRIDING_USER_VALUE) {
    Unsupported("OVERRIDING USER VALUE");
  }
  insert.overriding = m.override == PG_QUERY__OVERRIDING_KIND__OVERRIDING_SYSTEM_VALUE;
  std::unordered_set<std::string> seen;
  for (const PgNode* e : PgNodes(m.cols, m.n_cols)) {
    if (failed()) break;
    const PgQuery__ResTarget& target = *e->res_target;
    if (target.n_indirection > 0) Unsupported("INSERT into a part of a column");
    std::string column = Name(target.name);
    const int location = Location(target.location);
    if (!seen.insert(column).second) {
      Refuse(fmt::format("Column '{}' is named more than once", column), location);
    }
    insert.columns.push_back(std::move(column));
    insert.column_locations.push_back(location);
  }
  if (m.select_stmt != nullptr) {
    insert.source = ToSelect(*m.select_stmt->select_stmt, true);
  }
  if (m.with_clause != nullptr && !failed()) {
    if (insert.source == nullptr || !insert.source->with.empty()) {
      Unsupported("WITH in front of this INSERT");
    } else {
      WithTables(*m.with_clause, insert.source.get());
    }
  }
  if (m.on_conflict_clause != nullptr) {
    insert.on_conflict = ToOnConflict(*m.on_conflict_clause);
  }
  insert.returning = ToItems({m.returning_list, m.n_returning_list});
  return insert;
}

Update Bridge::ToUpdate(const PgQuery__UpdateStmt& m) {
  Update update;
  TargetTable(*m.relation, &update.schema, &update.table, &update.alias, &update.location);
  if (m.with_clause != nullptr) Unsupported("WITH in front of UPDATE");
  update.set = ToAssignments({m.target_list, m.n_target_list});
  update.from = ToTables({m.from_clause, m.n_from_clause});
  if (m.where_clause != nullptr) update.where = ToExpr(m.where_clause);
  update.returning = ToItems({m.returning_list, m.n_returning_list});
  return update;
}

Delete Bridge::ToDelete(const PgQuery__DeleteStmt& m) {
  Delete del;
  TargetTable(*m.relation, &del.schema, &del.table, &del.alias, &del.location);
  if (m.with_clause != nullptr) Unsupported("WITH in front of DELETE");
  del.from = ToTables({m.using_clause, m.n_using_clause});
  if (m.where_clause != nullptr) del.where = ToExpr(m.where_clause);
  del.returning = ToItems({m.returning_list, m.n_returning_list});
  return del;
}

}  // namespace kalamdb::sql
