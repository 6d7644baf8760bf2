#include "binder/relations.h"

#include <fmt/format.h>

#include <utility>

#include "sql/names.h"

namespace kalamdb::query {
namespace {

Status Denied(Role role, std::string_view table, std::string_view reason) {
  return PermissionDenied(fmt::format("Access denied: Role '{}' cannot access table '{}'. {}",
                                      RoleTitle(role), table, reason));
}

bool SharedAllows(AccessLevel level, Role role, bool write) {
  switch (level) {
    case AccessLevel::kPublic:
      return !write || IsTrusted(role);
    case AccessLevel::kPrivate:
    case AccessLevel::kRestricted:
      return IsTrusted(role);
    case AccessLevel::kDba:
      return IsAdmin(role);
  }
  return false;
}

Status UnknownRelation(std::string_view ns, std::string_view name) {
  return {ErrorCode::kTableNotFound, fmt::format("{}.{}", ns, name)};
}

Status SharedDenied(const catalog::TableOutline& table, Role role, std::string_view action) {
  const bool is_public = table.options.access_level == AccessLevel::kPublic;
  return Denied(role, table.qualified(),
                fmt::format("Shared table {} denied (access_level={}). CREATE POLICY lets users "
                            "read and write rows{}",
                            action, AccessLevelTitle(table.options.access_level),
                            is_public ? "" : "; ACCESS_LEVEL = 'PUBLIC' lets them read all"));
}

Status CheckReadStored(const catalog::TableOutline& info, Role role) {
  switch (info.kind) {
    case TableKind::kShared:
      if (SharedAllows(info.options.access_level, role, false)) return Status::Ok();
      if (info.row_security && IsLoggedIn(role)) return Status::Ok();  // row by row
      return SharedDenied(info, role, "access");
    case TableKind::kUser:
      if (IsLoggedIn(role)) return Status::Ok();
      return Denied(role, info.qualified(), "User tables require user/service or admin role");
    case TableKind::kStream:
      return Status::Ok();  // own events only; nobody's for the anonymous
    case TableKind::kSystem:
      break;
  }
  if (IsAdmin(role)) return Status::Ok();
  return Denied(role, info.qualified(), "System tables require 'dba' or 'system' role.");
}

}  // namespace

Result<Relation> FindRelation(const Sources& sources, std::string_view schema,
                              std::string_view name, std::string_view default_ns) {
  const std::string_view ns = NamespaceOf(schema, default_ns);
  Relation found;
  if (sources.virtual_tables != nullptr) {
    found.virtual_table = sources.virtual_tables->Find(ns, name);
    if (found.virtual_table != nullptr) return found;
  }
  if (sql::IsSystemNamespace(ns)) return UnknownRelation(ns, name);
  // Tables come first, because they are cached and views are not.
  Result<catalog::TablePtr> stored = sources.catalog->FindTable(ns, name);
  if (stored.code() != ErrorCode::kTableNotFound) {
    KDB_ASSIGN_OR_RETURN(found.table, std::move(stored));
    return found;
  }
  KDB_ASSIGN_OR_RETURN(found.view, sources.catalog->FindView(ns, name));
  if (!found.view) return UnknownRelation(ns, name);
  return found;
}

Result<Relation> FindReadable(const Sources& sources, std::string_view schema,
                              std::string_view name, std::string_view default_ns, Role reader) {
  KDB_ASSIGN_OR_RETURN(Relation found, FindRelation(sources, schema, name, default_ns));
  if (!found.view) KDB_RETURN_IF_ERROR(CheckRead(found, reader));
  if (found.table != nullptr) KDB_RETURN_IF_ERROR(found.table->charge.CheckShare(reader));
  return found;
}

Result<Relation> FindShown(const Sources& sources, std::string_view schema, std::string_view name,
                           std::string_view default_ns, Role reader) {
  Result<Relation> found = FindReadable(sources, schema, name, default_ns, reader);
  if (found.code() == ErrorCode::kTableNotFound || found.code() == ErrorCode::kPermissionDenied ||
      (found.ok() && found->view && !MayKnowViews(reader))) {
    return NoSuchTable(NamespaceOf(schema, default_ns), name);
  }
  return found;
}

Result<TableLookup> OnlyTable(Result<Relation> found) {
  if (!found.ok()) return found.status();
  if (found->view) return UnknownRelation(found->view->ns, found->view->name);
  return TableLookup(found.Take());
}

Status NoSuchTable(std::string_view ns, std::string_view name) {
  return NotFound(fmt::format("Table '{}' not found in namespace '{}'", name, ns),
                  Reason::kUndefinedTable);
}

bool MayRead(const catalog::TableOutline& table, Role role) {
  return CheckReadStored(table, role).ok();
}

Status CheckRead(const TableLookup& table, Role role) {
  if (table.virtual_table == nullptr) return CheckReadStored(*table.table, role);
  const VirtualTable& source = *table.virtual_table;
  const bool allowed = source.admin_only() ? IsAdmin(role) : IsLoggedIn(role);
  if (allowed) return Status::Ok();
  return Denied(role, fmt::format("{}.{}", source.ns(), source.name()),
                "System tables require 'dba' or 'system' role.");
}

Status CheckWrite(const catalog::TableInfo& table, Role role) {
  switch (table.kind) {
    case TableKind::kShared:
      if (SharedAllows(table.options.access_level, role, true)) return Status::Ok();
      if (table.row_security && IsLoggedIn(role)) return Status::Ok();  // row by row
      return SharedDenied(table, role, "write");
    case TableKind::kUser:
    case TableKind::kStream:
      if (IsLoggedIn(role)) return Status::Ok();
      return Denied(role, table.qualified(),
                    "User table write denied due to insufficient privileges.");
    case TableKind::kSystem:
      break;
  }
  return Denied(role, table.qualified(), "System tables require 'dba' or 'system' role.");
}

}  // namespace kalamdb::query
