// CREATE TABLE and DROP TABLE.
#include <fmt/format.h>

#include <set>

#include "binder/relations.h"
#include "catalog/changes.h"
#include "catalog/meta_keys.h"
#include "ddl/column_change.h"
#include "ddl/dependents.h"
#include "ddl/ignored_clauses.h"
#include "ddl/index_statements.h"
#include "ddl/reference_statements.h"
#include "ddl/replaced_time.h"
#include "ddl/rule_statements.h"
#include "ddl/sequence_statements.h"
#include "ddl/table_access.h"
#include "ddl/table_statements.h"
#include "ddl/transaction_tables.h"
#include "ddl/type_statements.h"
#include "ddl/view_statements.h"
#include "jobs/cleanup.h"
#include "scan/row_rules.h"
#include "sql/names.h"

namespace kalamdb::ddl {

namespace {

Status CheckColumnNames(const sql::CreateTable& s, sql::Dialect dialect) {
  for (const sql::ColumnSpec& c : s.columns) {
    if (std::string reason = sql::BadColumnNameReason(c.name, dialect); !reason.empty()) {
      return InvalidOperation(std::move(reason));
    }
  }
  return {};
}

// Existing clients know this text, also from a single server.
std::string CreatedMessage(TableKind kind, std::string_view ns, std::string_view table) {
  return fmt::format("CREATE TABLE via Raft consensus: {} table {}.{} created successfully",
                     TableKindName(kind), ns, table);
}

}  // namespace

Result<Report> CreateTable(const Deps& deps, const Scope& scope, const sql::CreateTable& given) {
  sql::CreateTable s = given;
  KDB_RETURN_IF_ERROR(CheckNotAnonymous(scope));
  const std::string ns(NamespaceOf(s.name, scope));
  const std::string& name = s.name.table;
  TableKind kind = s.kind;
  std::optional<AccessLevel> level = s.access_level;
  if (kind == TableKind::kShared && !IsAdmin(scope.role) && ns == scope.user) {
    // A user's own namespace holds the user's own tables.
    kind = TableKind::kUser;
    level.reset();
  }
  if (kind == TableKind::kShared && !IsTrusted(scope.role)) {
    return Unauthorized("Insufficient privileges to create shared tables");
  }
  if (level == AccessLevel::kDba && !IsAdmin(scope.role)) {
    return Unauthorized("Insufficient privileges to create shared tables with ACCESS_LEVEL DBA");
  }
  KDB_RETURN_IF_ERROR(CheckNamespace(scope, ns, name, "create"));
  if (std::string reason = sql::BadTableNameReason(name, scope.dialect); !reason.empty()) {
    return InvalidOperation(std::move(reason));
  }

  catalog::Catalog& catalog = *deps.sources.catalog;
  std::lock_guard lock(catalog.ddl_lock());
  KDB_ASSIGN_OR_RETURN(const auto found_ns, catalog.FindNamespace(ns));
  if (!found_ns) {
    return NotFound(
        fmt::format("Namespace '{}' does not exist. Create it first with CREATE NAMESPACE {}", ns,
                    ns),
        Reason::kUndefinedNamespace);
  }
  if (!IsTrusted(scope.role)) {
    if (!MayHoldTablesOfUsers(*deps.config, *found_ns)) {
      return PermissionDenied(
          fmt::format("Only service, dba and system accounts create tables in '{}'", ns));
    }
    KDB_RETURN_IF_ERROR(deps.committer->RelyOn(catalog::NamespaceKey(ns)));
  }
  if (auto existing = catalog.FindTable(ns, name); existing.ok()) {
    // The answer must not reveal the kind of a table that the caller may not read.
    const bool readable = query::MayRead(**existing, scope.role);
    if (s.if_not_exists)
      return Report{CreatedMessage(readable ? (*existing)->kind : kind, ns, name) +
                    " earlier: it already exists, and is unchanged"};
    return AlreadyExists(fmt::format("Table {}.{} already exists", ns, name));
  } else if (existing.code() != ErrorCode::kTableNotFound) {
    return existing.status();
  }
  KDB_ASSIGN_OR_RETURN(const auto storage, catalog.FindStorage(s.storage_id));
  if (!storage) return NotFound(fmt::format("Storage '{}' does not exist", s.storage_id));
  if (s.storage_id != catalog::kLocalStorage && !IsTrusted(scope.role)) {
    return PermissionDenied("STORAGE_ID requires the role service, dba or system");
  }
  KDB_RETURN_IF_ERROR(CheckColumnNames(s, scope.dialect));
  size_t type_bytes = 0;
  for (sql::ColumnSpec& column : s.columns) {
    const Status known = ResolveType(deps, scope, name, &column, &s.checks, &type_bytes);
    if (!known.ok()) return known.Prefixed("Invalid CREATE TABLE statement: ");
  }
  KDB_RETURN_IF_ERROR(CheckTableLimit(deps, scope, ns, /*more=*/1));

  catalog::TableInfo table;
  table.ns = ns;
  table.name = name;
  table.kind = kind;
  KDB_ASSIGN_OR_RETURN(const int64_t named_millis, TimeOfNewName(deps));
  table.created_millis = deps.clock->WallMillis();
  if (named_millis > table.created_millis) table.replaced_millis = named_millis;
  table.created_by = scope.user;
  table.options.storage_id = s.storage_id;
  table.options.use_user_storage = s.use_user_storage;
  table.options.flush_rows = s.flush_policy.rows;
  table.options.flush_interval_seconds = s.flush_policy.interval_seconds;
  table.options.compression = s.compression;
  table.options.access_level = level.value_or(AccessLevel::kPrivate);
  table.options.ttl_seconds = s.ttl_seconds.value_or(0);
  table.options.eviction_strategy = s.eviction_strategy;
  table.options.max_stream_size_bytes = s.max_stream_size_bytes;
  table.options.deleted_retention_hours = s.deleted_retention_hours;

  ColumnSequences sequences(deps, scope, &table);
  std::vector<Column> columns;
  columns.reserve(s.columns.size());
  for (const sql::ColumnSpec& c : s.columns) {
    Column column;
    column.id = static_cast<uint32_t>(columns.size()) + 1;
    column.name = c.name;
    column.type = c.type;
    column.max_length = c.max_length;
    column.nullable = !c.not_null && !c.primary_key;
    column.primary_key = c.primary_key;
    column.default_value = c.default_value;
    KDB_RETURN_IF_ERROR(FitDefault(&column));
    KDB_RETURN_IF_ERROR(sequences.Define(c, &column));
    columns.push_back(std::move(column));
  }
  if (!s.indexes.empty() && kind == TableKind::kStream) {
    return InvalidOperation(
        "STREAM tables have no indexes, and so no UNIQUE and no PRIMARY KEY of several columns");
  }
  KDB_ASSIGN_OR_RETURN(table.indexes, IndexesOfNewTable(deps, scope, ns, s));
  table.last_index = static_cast<uint32_t>(table.indexes.size());
  KDB_RETURN_IF_ERROR(AddReferences(deps, scope, s, columns, &table));
  AddChecks(s.checks, &table);
  for (const catalog::CheckInfo& check : table.checks) {
    if (check.type.empty()) KDB_RETURN_IF_ERROR(CheckNewCondition(check.text));
  }
  KDB_RETURN_IF_ERROR(CheckReferredSize(deps, scope, table));
  catalog::TablePtr created;
  KDB_ASSIGN_OR_RETURN(
      catalog::MetaChange change,
      catalog::PrepareCreateTable(catalog, std::move(table), std::move(columns), &created));
  KDB_RETURN_IF_ERROR(CheckGrowth(deps, scope, nullptr, *created));
  KDB_ASSIGN_OR_RETURN(const auto rules, query::RowRules::Compile(deps.sources, *created, nullptr));
  KDB_RETURN_IF_ERROR(rules->RefuseSystemColumns(*created->schema));
  sequences.AddTo(&change);
  KDB_RETURN_IF_ERROR(CommitAudited(deps, scope, std::move(change), "CREATE_TABLE", ns + "." + name,
                                    fmt::format("Type: {}", TableKindName(kind))));
  std::string message = CreatedMessage(kind, ns, name);
  if (!s.widened.empty()) {
    message += fmt::format(" (BIGINT, as generated ids need it: {})", fmt::join(s.widened, ", "));
  }
  return WithIgnoredClauses({message}, s.without_effect);
}

namespace {

// Null: it is not there, and need not be.
Result<catalog::TablePtr> FindToDrop(const Deps& deps, const Scope& scope,
                                     const sql::TableName& name, bool if_exists) {
  const std::string_view ns = NamespaceOf(name, scope);
  KDB_RETURN_IF_ERROR(CheckNamespace(scope, ns, name.table, "drop"));
  auto found = deps.sources.catalog->FindTable(ns, name.table);
  const bool missing = found.code() == ErrorCode::kTableNotFound;
  if (missing && if_exists && IsLoggedIn(scope.role)) return catalog::TablePtr();
  const auto may = [&](std::string_view account, Role role) {
    return IsAdmin(role) || (found.ok() && (*found)->owned() && (*found)->created_by == account);
  };
  if (!scope.BothMay(may)) return Unauthorized("Insufficient privileges to drop this table");
  if (found.ok()) KDB_RETURN_IF_ERROR(CheckOnlyOwnRows(deps, scope, **found));
  if (!missing) return found;
  return query::NoSuchTable(ns, name.table);
}

// Nothing depends on the table any more. The caller holds the catalog's lock.
Result<Report> DropFreeTable(const Deps& deps, const Scope& scope, TableId id) {
  catalog::Catalog& catalog = *deps.sources.catalog;
  KDB_ASSIGN_OR_RETURN(const catalog::TablePtr table, catalog.FindTableById(id));
  KDB_RETURN_IF_ERROR(CheckReferredSize(deps, scope, *table));
  KDB_ASSIGN_OR_RETURN(catalog::MetaChange change, catalog::PrepareDropTable(catalog, table));
  for (const catalog::ColumnSequence& its : table->sequences) {
    if (its.owned) change.batch.Append(catalog::PrepareDropSequence(its.sequence).batch);
  }
  jobs::JobRequest request = jobs::CleanupOfTable("drop_table", *table);
  request.account = CountedAccount(scope);
  KDB_ASSIGN_OR_RETURN(jobs::JobTicket cleanup, deps.jobs->AddTo(&change, std::move(request)));
  const std::string job = cleanup.id();
  KDB_RETURN_IF_ERROR(
      CommitAudited(deps, scope, std::move(change), "DROP_TABLE", table->qualified(),
                    fmt::format("Type: {}, Cleanup Job: {}", TableKindTitle(table->kind), job)));
  deps.committer->StartJob(std::move(cleanup));
  return Report{
      fmt::format("Table {} dropped successfully. Cleanup job: {}", table->qualified(), job),
      {job}};
}

Result<Report> DropTables(const Deps& deps, const Scope& scope, const sql::DropTable& s,
                          const StopToken& stop) {
  std::unique_lock lock(deps.sources.catalog->ddl_lock());
  TablesById tables;
  // Each name once, with the id 0 if there is no such table.
  std::vector<std::pair<sql::TableName, TableId>> named;
  std::set<std::pair<std::string_view, std::string_view>> seen;
  for (const sql::TableName& name : s.names) {
    const std::string_view ns = NamespaceOf(name, scope);
    if (!seen.emplace(ns, name.table).second) continue;
    KDB_ASSIGN_OR_RETURN(const catalog::TablePtr table, FindToDrop(deps, scope, name, s.if_exists));
    named.push_back({{std::string(ns), name.table}, table == nullptr ? 0 : table->id});
    if (table == nullptr) continue;
    // An owner above its share must be able to drop its tables one by one.
    if (s.names.size() > 1) KDB_RETURN_IF_ERROR(table->charge.CheckShare(scope.role));
    tables.emplace(table->id, table);
  }
  KDB_ASSIGN_OR_RETURN(const Dependents dependents, DependentsOfTables(deps, scope.role, tables));
  KDB_RETURN_IF_ERROR(DropOrRefuse(deps, scope, dependents, s.cascade));
  Report all;
  std::vector<sql::TableName> dropped;
  for (const auto& [name, id] : named) {
    KDB_RETURN_IF_ERROR(stop.Check());
    if (id == 0) {
      all.Add({fmt::format("Table {}.{} does not exist (skipped)", name.schema, name.table)});
      continue;
    }
    KDB_ASSIGN_OR_RETURN(const Report one, DropFreeTable(deps, scope, id));
    all.Add(one);
    dropped.push_back(name);
  }
  lock.unlock();
  if (s.cascade && !dropped.empty())
    KDB_RETURN_IF_ERROR(DropViewsOver(deps, scope, IsOneOf(dropped), stop, &all));
  return all;
}

}  // namespace

Result<Report> DropTable(const Deps& deps, const Scope& scope, const sql::DropTable& s,
                         const StopToken& stop) {
  const auto drop = [&](const Deps& those) { return DropTables(those, scope, s, stop); };
  return s.names.size() == 1 && !s.cascade ? drop(deps) : Atomically(deps, scope, stop, drop);
}

}  // namespace kalamdb::ddl
