// TRUNCATE: the table gets a new id, and a job deletes the rows of the former one.
#include <fmt/format.h>

#include <set>

#include "catalog/changes.h"
#include "ddl/dependents.h"
#include "ddl/sequence_statements.h"
#include "ddl/table_access.h"
#include "ddl/table_change.h"
#include "ddl/table_statements.h"
#include "ddl/transaction_tables.h"
#include "jobs/cleanup.h"

namespace kalamdb::ddl {

namespace {

// The tables that are named and, with CASCADE, all that refer to them.
Result<std::vector<TableId>> TablesToEmpty(const Deps& deps, const Scope& scope,
                                           const sql::TruncateTable& s) {
  std::vector<TableId> ids;
  std::set<TableId> known;
  for (const sql::TableName& name : s.names) {
    KDB_RETURN_IF_ERROR(CheckNamespace(scope, NamespaceOf(name, scope), name.table, "truncate"));
    if (!IsAdmin(scope.role)) return Unauthorized("Insufficient privileges to truncate this table");
    KDB_ASSIGN_OR_RETURN(const catalog::TablePtr table, FindToAlter(deps, scope, name));
    if (known.insert(table->id).second) ids.push_back(table->id);
  }
  for (size_t i = 0; i < ids.size(); ++i) {
    KDB_ASSIGN_OR_RETURN(const catalog::TablePtr table,
                         deps.sources.catalog->FindTableById(ids[i]));
    KDB_ASSIGN_OR_RETURN(const Dependents referrers, ReferrersOf(deps, scope.role, *table));
    for (const Dependent& referrer : referrers) {
      if (!known.insert(referrer.table).second) continue;
      if (!s.cascade) return StillNeeded(deps, scope.role, referrer);
      ids.push_back(referrer.table);
    }
  }
  return ids;
}

// An emptied table has another id, which the tables that refer to it have to learn.
Status RedirectReferences(const Deps& deps, const catalog::TableInfo& emptied) {
  KDB_ASSIGN_OR_RETURN(const Dependents referrers, ReferrersOf(deps, Role::kSystem, emptied));
  for (const Dependent& referrer : referrers) {
    KDB_ASSIGN_OR_RETURN(const catalog::TablePtr table,
                         deps.sources.catalog->FindTableById(referrer.table));
    catalog::TableInfo wanted = *table;
    for (catalog::ReferenceInfo& reference : wanted.references) {
      if (reference.table == emptied.emptied_id) reference.table = emptied.id;
    }
    KDB_RETURN_IF_ERROR(ReplaceTable(deps, table, std::move(wanted)));
  }
  return {};
}

// In a transaction, whose COMMIT sets the time.
Result<Report> EmptyTable(const Deps& deps, const Scope& scope, TableId id, bool restart_identity) {
  catalog::Catalog& catalog = *deps.sources.catalog;
  KDB_ASSIGN_OR_RETURN(const catalog::TablePtr table, catalog.FindTableById(id));
  catalog::TablePtr emptied;
  KDB_ASSIGN_OR_RETURN(catalog::MetaChange change,
                       catalog::PrepareEmptyTable(catalog, table, 0, &emptied));
  change.batch.Append(catalog::PrepareDeleteRows(table).batch);
  KDB_ASSIGN_OR_RETURN(jobs::JobTicket cleanup,
                       deps.jobs->AddTo(&change, jobs::CleanupOfTable("truncate", *table)));
  const std::string job = cleanup.id();
  KDB_RETURN_IF_ERROR(
      CommitAudited(deps, scope, std::move(change), "TRUNCATE_TABLE", table->qualified(),
                    fmt::format("Type: {}, Cleanup Job: {}", TableKindTitle(table->kind), job)));
  deps.committer->StartJob(std::move(cleanup));
  KDB_RETURN_IF_ERROR(RedirectReferences(deps, *emptied));
  sql::SequenceOptions restart;
  restart.restart.given = true;
  for (const catalog::ColumnSequence& its : table->sequences) {
    if (restart_identity && its.owned) {
      KDB_RETURN_IF_ERROR(ChangeSequence(deps, scope, its.sequence, restart));
    }
  }
  return Report{
      fmt::format("Table {} truncated successfully. Cleanup job: {}", table->qualified(), job),
      {job}};
}

}  // namespace

Result<Report> TruncateTable(const Deps& deps, const Scope& scope, const sql::TruncateTable& s,
                             const StopToken& stop) {
  return Atomically(deps, scope, stop, [&](const Deps& staged) -> Result<Report> {
    const std::lock_guard lock(staged.sources.catalog->ddl_lock());
    KDB_ASSIGN_OR_RETURN(const std::vector<TableId> ids, TablesToEmpty(staged, scope, s));
    Report all;
    for (const TableId id : ids) {
      KDB_ASSIGN_OR_RETURN(const Report one, EmptyTable(staged, scope, id, s.restart_identity));
      all.Add(one);
    }
    return all;
  });
}

}  // namespace kalamdb::ddl
