#include "ddl/table_access.h"

#include <fmt/format.h>

#include <boost/json.hpp>
#include <set>

#include "binder/own_rows.h"
#include "binder/relations.h"
#include "sql/names.h"

namespace kalamdb::ddl {

std::string_view NamespaceOf(const sql::TableName& name, const Scope& scope) {
  return query::NamespaceOf(name.schema, scope.ns);
}

Status CheckMayUseNamespace(const Scope& scope, std::string_view ns, std::string_view verb) {
  if (ns != sql::kDbaNamespace || IsAdmin(scope.role)) return {};
  return PermissionDenied(fmt::format("Only dba and system accounts {} objects in '{}'", verb, ns));
}

Status CheckNamespace(const Scope& scope, std::string_view ns, std::string_view table,
                      std::string_view verb) {
  KDB_RETURN_IF_ERROR(CheckMayUseNamespace(scope, ns, verb));
  if (!sql::IsSystemNamespace(ns)) return {};
  return InvalidOperation(fmt::format(
      "Cannot {} system table '{}.{}'. System tables are managed internally.", verb, ns, table));
}

Status CheckNotAnonymous(const Scope& scope) {
  if (IsLoggedIn(scope.role)) return {};
  return Unauthorized(
      "Anonymous users can only SELECT from public tables. Please authenticate to perform write "
      "operations.");
}

Status CheckMayAlter(const Deps& deps, const Scope& scope, const catalog::TableInfo& table) {
  KDB_RETURN_IF_ERROR(CheckNamespace(scope, table.ns, table.name, "alter"));
  const auto may = [&](std::string_view account, Role role) {
    if (table.kind != TableKind::kShared) return IsTrusted(role) || table.created_by == account;
    return table.options.access_level == AccessLevel::kDba ? IsAdmin(role) : IsTrusted(role);
  };
  return scope.BothMay(may) ? CheckOnlyOwnRows(deps, scope, table)
                            : Unauthorized("Insufficient privileges to alter table");
}

Status CheckOnlyOwnRows(const Deps& deps, const Scope& scope, const catalog::TableInfo& table) {
  if (!query::NeedsOnlyOwnRows(scope.role)) return {};
  KDB_RETURN_IF_ERROR(deps.committer->RelyOnOwnRows(table, scope.user));
  return query::CheckOnlyOwnRows(*deps.sources.store, scope.user, table);
}

Result<catalog::TablePtr> FindToAlter(const Deps& deps, const Scope& scope,
                                      const sql::TableName& name) {
  const std::string ns(NamespaceOf(name, scope));
  KDB_RETURN_IF_ERROR(CheckNotAnonymous(scope));
  KDB_RETURN_IF_ERROR(CheckNamespace(scope, ns, name.table, "alter"));
  auto found = deps.sources.catalog->FindTable(ns, name.table);
  if (found.code() == ErrorCode::kTableNotFound) return query::NoSuchTable(ns, name.table);
  KDB_RETURN_IF_ERROR(found.status());
  KDB_RETURN_IF_ERROR(CheckMayAlter(deps, scope, **found));
  if (deps.checks_actor) KDB_RETURN_IF_ERROR((*found)->charge.CheckShare(scope.role));
  return found;
}

Status CheckGrowth(const Deps& deps, const Scope& scope, const catalog::TableInfo* old,
                   const catalog::TableInfo& wanted) {
  const bool grows = old == nullptr || wanted.full_bytes() > old->full_bytes();
  return grows && deps.checks_actor && !IsTrusted(scope.role) ? wanted.charge.CheckSize()
                                                              : Status();
}

Status CheckReferredSize(const Deps& deps, const Scope& scope, const catalog::TableInfo& table) {
  constexpr size_t kMostBytes = 4 << 20;
  if (!deps.checks_actor || IsTrusted(scope.role)) return {};
  std::set<TableId> seen;
  size_t bytes = 0;
  for (const catalog::ReferenceInfo& reference : table.references) {
    if (reference.table == 0 || !seen.insert(reference.table).second) continue;
    KDB_ASSIGN_OR_RETURN(const catalog::TablePtr referred,
                         deps.sources.catalog->FindTableOrNull(reference.table));
    bytes += referred == nullptr ? 0 : referred->full_bytes();
    if (bytes <= kMostBytes || seen.size() == 1) continue;
    return LimitExceeded(fmt::format(
        "the definitions of the tables that {} refers to have more than {} KiB together; add or "
        "drop its foreign keys one at a time",
        table.qualified(), kMostBytes >> 10));
  }
  return {};
}

Status CheckTableLimit(const Deps& deps, const Scope& scope, const std::string& ns, size_t more) {
  // The last quarter is for services, and for users who have fewer tables than this.
  constexpr size_t kFewTables = 16;
  const uint64_t most = deps.config->limits.max_tables_per_namespace;
  if (most == 0 || IsAdmin(scope.role)) return {};
  catalog::Catalog& catalog = *deps.sources.catalog;
  KDB_ASSIGN_OR_RETURN(const size_t tables, catalog.CountTables(ns));
  if (tables + more > most) {
    return InvalidOperation(
        fmt::format("Namespace '{}' has {} tables: limits.max_tables_per_namespace allows more to "
                    "administrators only",
                    ns, tables + more - 1));
  }
  if (IsTrusted(scope.role) || tables + more <= most - most / 4) return {};
  size_t own = more;
  KDB_RETURN_IF_ERROR(
      catalog.ForEachOutline(ns, [&](const catalog::TableOutline& t) -> Result<bool> {
        own += t.created_by == scope.user ? 1 : 0;
        return own <= kFewTables;
      }));
  if (own <= kFewTables) return {};
  return InvalidOperation(fmt::format(
      "Namespace '{}' is nearly full (limits.max_tables_per_namespace): the rest is for "
      "accounts with fewer than {} tables there",
      ns, kFewTables));
}

std::optional<bool> FlagOf(const boost::json::value& option) {
  if (option.is_bool()) return option.get_bool();
  if (option == "true" || option == "false") return option == "true";
  return std::nullopt;
}

bool MayHoldTablesOfUsers(const ServerConfig& config, const catalog::NamespaceInfo& ns) {
  boost::system::error_code error;
  const boost::json::value options = boost::json::parse(ns.options_json, error);
  if (error || !options.is_object()) return false;
  const boost::json::value* const option = options.get_object().if_contains(kUsersCreateTables);
  if (option == nullptr || option->is_null()) return config.auth.signup != "open";
  return FlagOf(*option).value_or(false);
}

}  // namespace kalamdb::ddl
