#include "ddl/table_access.h"

#include <fmt/format.h>

#include "sql/names.h"
#include "storage/keys.h"

namespace kalamdb::ddl {

std::string_view NamespaceOf(const sql::TableName& name, const Scope& scope) {
  return name.schema.empty() ? std::string_view(scope.ns) : std::string_view(name.schema);
}

Status CheckNotSystem(std::string_view ns, std::string_view table, std::string_view verb) {
  if (!sql::IsSystemNamespace(ns)) return {};
  return InvalidOperation(fmt::format(
      "Cannot {} system table '{}.{}'. System tables are managed internally.", verb, ns, table));
}

Status CheckNotAnonymous(const Scope& scope) {
  if (scope.role != Role::kAnonymous) return {};
  return Unauthorized(
      "Anonymous users can only SELECT from public tables. Please authenticate to perform write "
      "operations.");
}

// Other accounts have rows in the table too, and a bad default or column can make their writes
// fail.
Status CheckMayAlter(const Scope& scope, const catalog::TableInfo& table) {
  bool allowed = scope.role >= Role::kService;
  if (table.kind == TableKind::kShared) {
    allowed = allowed && (IsAdmin(scope.role) || table.options.access_level != AccessLevel::kDba);
  } else {
    allowed = allowed || table.created_by == scope.user;
  }
  return allowed ? Status() : Unauthorized("Insufficient privileges to alter table");
}

Status CheckMayJudgeRows(const Deps& deps, const Scope& scope, const catalog::TableInfo& table) {
  if (scope.role >= Role::kService || !table.owned()) return {};
  const std::string all = storage::TablePrefix(table.id);
  const std::string own = storage::OwnerPrefix(table.id, scope.user);
  storage::Iterator it = deps.sources.store->NewIterator(storage::Family::kRows, all,
                                                         storage::PrefixEnd(all), nullptr);
  it.SeekToFirst();
  if (it.Valid() && it.key().starts_with(own)) it.Seek(storage::PrefixEnd(own));
  KDB_RETURN_IF_ERROR(it.status());
  if (!it.Valid()) return {};
  return PermissionDenied(fmt::format(
      "Others keep rows in {}: a rule for them takes a service account", table.qualified()));
}

Result<catalog::TablePtr> FindToAlter(const Deps& deps, const Scope& scope,
                                      const sql::TableName& name) {
  const std::string ns(NamespaceOf(name, scope));
  auto found = deps.sources.catalog->FindTable(ns, name.table);
  if (found.code() == ErrorCode::kTableNotFound) {
    return NotFound(fmt::format("Table '{}' not found in namespace '{}'", name.table, ns),
                    Reason::kUndefinedTable);
  }
  KDB_RETURN_IF_ERROR(found.status());
  KDB_RETURN_IF_ERROR(CheckMayAlter(scope, **found));
  return found;
}

Status ReplaceTable(const Deps& deps, const catalog::TablePtr& table, catalog::TableInfo wanted) {
  catalog::TablePtr changed;
  KDB_ASSIGN_OR_RETURN(catalog::MetaChange change, deps.sources.catalog->PrepareChangeRules(
                                                       table, std::move(wanted), &changed));
  return deps.executor->Execute(std::move(change));
}

}  // namespace kalamdb::ddl
