// CREATE, ALTER and DROP NAMESPACE.
#include <fmt/format.h>

#include <boost/json.hpp>

#include "catalog/changes.h"
#include "ddl/dependents.h"
#include "ddl/table_access.h"
#include "ddl/table_statements.h"
#include "ddl/transaction_tables.h"
#include "ddl/view_statements.h"
#include "jobs/cleanup.h"
#include "sql/names.h"
#include "types/json_tree.h"

namespace kalamdb::ddl {

namespace {

// The first kind of object that the namespace holds, for a message; empty if it holds nothing.
Result<std::string> ContentsOf(const Deps& deps, const std::string& ns) {
  KDB_ASSIGN_OR_RETURN(size_t tables, deps.sources.catalog->CountTables(ns));
  KDB_RETURN_IF_ERROR(
      deps.sources.catalog->ForEachView([&](const catalog::ViewInfo& view) -> Result<bool> {
        tables += view.ns == ns ? 1 : 0;
        return true;
      }));
  if (tables > 0) return fmt::format("{} table(s)", tables);
  bool found = false;
  const auto look = [&](const auto& one) {
    found = one.ns == ns;
    return !found;
  };
  KDB_RETURN_IF_ERROR(deps.sources.catalog->ForEachSequence(look));
  if (found) return std::string("sequences");
  KDB_RETURN_IF_ERROR(deps.sources.catalog->ForEachType(look));
  return std::string(found ? "types" : "");
}

// Nothing outside the namespace depends on it any more. The caller holds the catalog's lock.
Result<Report> DropFreeNamespace(const Deps& deps, const Scope& scope,
                                 const sql::DropNamespace& s) {
  std::vector<TableId> tables;
  KDB_ASSIGN_OR_RETURN(catalog::MetaChange change,
                       catalog::PrepareDropNamespace(*deps.sources.catalog, s.name, &tables));
  std::optional<jobs::JobTicket> cleanup;
  if (!tables.empty()) {
    KDB_ASSIGN_OR_RETURN(
        jobs::JobTicket ticket,
        deps.jobs->AddTo(&change, jobs::CleanupOfNamespace(s.name, std::move(tables))));
    cleanup.emplace(std::move(ticket));
  }
  std::string details = s.cascade ? "CASCADE" : "";
  if (cleanup) details += fmt::format(", Cleanup Job: {}", cleanup->id());
  KDB_RETURN_IF_ERROR(
      CommitAudited(deps, scope, std::move(change), "DROP_NAMESPACE", s.name, details));
  Report report{fmt::format("Namespace '{}' dropped successfully", s.name)};
  if (cleanup) {
    report.job_ids = {cleanup->id()};
    deps.committer->StartJob(std::move(*cleanup));
  }
  return report;
}

}  // namespace

Result<Report> CreateNamespace(const Deps& deps, const Scope& scope,
                               const sql::CreateNamespace& s) {
  std::lock_guard lock(deps.sources.catalog->ddl_lock());
  // This check comes first, so that reserved names (`default`, `dba`) also get "already exists".
  KDB_ASSIGN_OR_RETURN(const auto found, deps.sources.catalog->FindNamespace(s.name));
  if (found) {
    if (s.if_not_exists) return Report{fmt::format("Namespace '{}' already exists", s.name)};
    return AlreadyExists(fmt::format("Namespace '{}' already exists", s.name),
                         Reason::kDuplicateNamespace);
  }
  if (std::string reason = sql::BadNamespaceNameReason(s.name); !reason.empty()) {
    return InvalidSql(std::move(reason));
  }
  catalog::NamespaceInfo info;
  info.name = s.name;
  info.created_millis = deps.clock->WallMillis();
  KDB_ASSIGN_OR_RETURN(catalog::MetaChange change,
                       catalog::PrepareCreateNamespace(*deps.sources.catalog, info));
  KDB_RETURN_IF_ERROR(CommitAudited(deps, scope, std::move(change), "CREATE_NAMESPACE", s.name));
  return Report{fmt::format("Namespace '{}' created successfully", s.name)};
}

Result<Report> AlterNamespace(const Deps& deps, const Scope& scope, const sql::AlterNamespace& s) {
  std::lock_guard lock(deps.sources.catalog->ddl_lock());
  KDB_ASSIGN_OR_RETURN(auto found, deps.sources.catalog->FindNamespace(s.name));
  if (!found || sql::IsSystemNamespace(s.name))
    return NotFound(fmt::format("Namespace '{}' not found", s.name), Reason::kUndefinedNamespace);
  boost::system::error_code error;
  boost::json::value options = boost::json::parse(found->options_json, error);
  if (error || !options.is_object()) options = boost::json::object();
  std::string idle;  // a mistyped option must not look as if it had an effect
  for (const auto& [key, json] : s.options) {
    if (key != kUsersCreateTables)
      idle += (idle.empty() ? "; stored without effect: " : ", ") + key;
    boost::json::value v = boost::json::parse(json, error);
    if (error) return InvalidSql("Invalid value format: " + json);
    if (key == kUsersCreateTables && !v.is_null() && !FlagOf(v)) {
      return InvalidSql(fmt::format("{} is true or false", key));
    }
    options.as_object()[key] = std::move(v);
  }
  KDB_ASSIGN_OR_RETURN(found->options_json, StorableJson(options));
  KDB_ASSIGN_OR_RETURN(catalog::MetaChange change,
                       catalog::PrepareAlterNamespace(*deps.sources.catalog, *found));
  KDB_RETURN_IF_ERROR(CommitAudited(deps, scope, std::move(change), "ALTER_NAMESPACE", s.name,
                                    found->options_json));
  return Report{fmt::format("Namespace '{}' altered successfully{}", s.name, idle)};
}

Result<Report> DropNamespace(const Deps& deps, const Scope& scope, const sql::DropNamespace& s,
                             const StopToken& stop) {
  if (s.name == "default" || s.name == sql::kDbaNamespace || sql::IsSystemNamespace(s.name)) {
    return InvalidOperation(
        fmt::format("Namespace '{}' is reserved and cannot be dropped", s.name));
  }
  std::unique_lock lock(deps.sources.catalog->ddl_lock());
  KDB_ASSIGN_OR_RETURN(const auto found, deps.sources.catalog->FindNamespace(s.name));
  if (!found) {
    if (s.if_exists) return Report{fmt::format("Namespace '{}' does not exist", s.name)};
    return NotFound(fmt::format("Namespace '{}' not found", s.name), Reason::kUndefinedNamespace);
  }
  if (!s.cascade) {
    KDB_ASSIGN_OR_RETURN(const std::string contents, ContentsOf(deps, s.name));
    if (!contents.empty()) {
      return InvalidOperation(
          fmt::format("Namespace '{0}' is not empty: it has {1}; use DROP NAMESPACE {0} CASCADE",
                      s.name, contents));
    }
  }
  KDB_ASSIGN_OR_RETURN(const Dependents dependents, DependentsOfNamespace(deps, s.name));
  const auto inside = [&](const sql::TableName& name) { return name.schema == s.name; };
  if (s.cascade && !deps.committer->stages()) {
    // A transaction holds the definitions of all tables in memory, so it is begun only when needed.
    bool has_steps = !dependents.empty();
    if (!has_steps) {
      KDB_ASSIGN_OR_RETURN(const std::vector<sql::TableName> views, ViewsOver(deps, inside, stop));
      has_steps = !views.empty();
    }
    if (!has_steps) return DropFreeNamespace(deps, scope, s);
    lock.unlock();  // others may add dependents now, so the transaction searches again
    return Atomically(deps, scope, stop,
                      [&](const Deps& staged) { return DropNamespace(staged, scope, s, stop); });
  }
  KDB_RETURN_IF_ERROR(DropOrRefuse(deps, scope, dependents, s.cascade));
  KDB_ASSIGN_OR_RETURN(Report report, DropFreeNamespace(deps, scope, s));
  lock.unlock();
  if (s.cascade) KDB_RETURN_IF_ERROR(DropViewsOver(deps, scope, inside, stop, &report));
  return report;
}

}  // namespace kalamdb::ddl
