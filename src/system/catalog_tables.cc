// What the catalog knows: system.namespaces, schemas, storages, tables, columns and describe.
#include <fmt/format.h>

#include "binder/relations.h"
#include "shard/table_stats.h"
#include "system/table_families.h"

namespace kalamdb::system {

namespace {

using catalog::TableInfo;

constexpr ColumnSpec kNamespaces[] = {{"namespace_id", T, kKey},
                                      {"name", T},
                                      {"created_at", Ts},
                                      {"options", J, kNullable},
                                      {"table_count", I}};

// As many as SHOW TABLES lists for the reader.
Result<size_t> CountKnownTables(const ScanContext& context, std::string_view ns) {
  if (IsAdmin(context.role)) return context.catalog->CountTables(ns);
  size_t count = 0;
  const auto count_only = [&](const catalog::TableOutline& table) {
    count += query::MayRead(table, context.role) ? 1 : 0;
    return false;
  };
  KDB_RETURN_IF_ERROR(context.catalog->ForEachTable(ns, count_only, nullptr));
  return count;
}

Status FillNamespaces(const ScanContext& context, RowWriter& rows) {
  catalog::Catalog* catalog = context.catalog;
  if (catalog == nullptr) return {};
  KDB_ASSIGN_OR_RETURN(const std::vector<catalog::NamespaceInfo> all, catalog->ListNamespaces());
  const std::string none;  // options may hold secrets
  for (const catalog::NamespaceInfo& ns : all) {
    KDB_ASSIGN_OR_RETURN(const size_t tables, CountKnownTables(context, ns.name));
    if (!rows.Text(ns.name)
             .Text(ns.name)
             .Millis(ns.created_millis)
             .TextOrNull(IsAdmin(context.role) ? ns.options_json : none)
             .Number(static_cast<int64_t>(tables))
             .Emit()) {
      break;
    }
  }
  return {};
}

// The stored tables that the reader may read, then the persisted ones of this room as tables of
// kind SYSTEM. They are as old as the namespace `default`: both came with the data directory.
Status ForEachCatalogTable(const ScanContext& context,
                           const std::function<bool(const TableInfo&)>& visit) {
  catalog::Catalog* catalog = context.catalog;
  if (catalog == nullptr) return {};
  bool more = true;
  // SHOW TABLES is for everybody.
  const auto readable = [&](const catalog::TableOutline& t) {
    return query::MayRead(t, context.role);
  };
  KDB_RETURN_IF_ERROR(catalog->ForEachTable(
      "", readable, [&](const TableInfo& table) { return more = visit(table); }));
  if (!more) return {};
  KDB_ASSIGN_OR_RETURN(const std::optional<catalog::NamespaceInfo> first,
                       catalog->FindNamespace("default"));
  ForEachTableSpec([&](const TableSpec& spec) {
    if (!spec.persisted) return true;
    TableInfo table;
    table.ns = std::string(spec.ns);
    table.name = std::string(spec.name);
    table.kind = TableKind::kSystem;
    table.created_millis = first ? first->created_millis : 0;
    table.schema = SchemaOf(spec);
    table.versions = {table.schema};
    table.version_millis = {table.created_millis};
    return !readable(table) || visit(table);
  });
  return {};
}

int64_t VersionMillis(const TableInfo& table, size_t version) {
  return version <= table.version_millis.size() ? table.version_millis[version - 1]
                                                : table.created_millis;
}

bool HasStorage(const TableInfo& table) {
  return table.kind == TableKind::kUser || table.kind == TableKind::kShared;
}

constexpr ColumnSpec kSchemas[] = {{"table_id", T, kKey},
                                   {"table_name", T},
                                   {"namespace_id", T},
                                   {"table_type", T},
                                   {"created_at", Ts},
                                   {"schema_version", I},
                                   {"columns", J},
                                   {"table_comment", T, kNullable},
                                   {"updated_at", Ts},
                                   {"options", J, kNullable},
                                   {"access_level", T, kNullable},
                                   {"is_latest", Flag},
                                   {"storage_id", T, kNullable},
                                   {"use_user_storage", Flag, kNullable},
                                   {"indexes", J, kNullable}};

bool EmitSchema(const TableInfo& table, size_t version, RowWriter& rows) {
  rows.Owned(fmt::format("{}:{}", table.ns, table.name))
      .Text(table.name)
      .Text(table.ns)
      .Text(TableKindName(table.kind))
      .Millis(table.created_millis)
      .Number(static_cast<int64_t>(version))
      .Owned(catalog::ColumnsJson(table, *table.versions[version - 1]))
      .TextOrNull(table.comment)
      .Millis(VersionMillis(table, version))
      .Owned(catalog::OptionsJson(table));
  if (table.kind == TableKind::kShared) {
    rows.Text(AccessLevelName(table.options.access_level));
  } else {
    rows.Null();
  }
  rows.Bool(version == table.versions.size());
  rows.Text(HasStorage(table) ? std::string_view(table.options.storage_id)
                              : catalog::kLocalStorage);
  if (table.kind == TableKind::kUser) {
    rows.Bool(table.options.use_user_storage);
  } else {
    rows.Null();
  }
  if (version == table.versions.size()) {
    rows.Owned(catalog::IndexesJson(table));
  } else {
    rows.Null();
  }
  return rows.Emit();
}

Status FillSchemas(const ScanContext& context, RowWriter& rows) {
  return ForEachCatalogTable(context, [&](const TableInfo& table) {
    for (size_t version = 1; version <= table.versions.size(); ++version) {
      if (!EmitSchema(table, version, rows)) return false;
    }
    return true;
  });
}

constexpr ColumnSpec kTablePolicies[] = {{"namespace_id", T},
                                         {"table_name", T},
                                         {"policy_name", T},
                                         {"command", T},
                                         {"roles", T},
                                         {"using_expression", T, kNullable},
                                         {"check_expression", T, kNullable}};

Status FillTablePolicies(const ScanContext& context, RowWriter& rows) {
  return ForEachCatalogTable(context, [&](const TableInfo& table) {
    for (const catalog::PolicyInfo& policy : table.policies) {
      const auto text = [&](const std::string& sql) {
        if (sql.empty()) {
          rows.Null();
        } else {
          rows.Owned(sql);
        }
      };
      rows.Owned(table.ns).Owned(table.name).Owned(policy.name);
      rows.Text(catalog::CommandName(policy.command)).Text(catalog::RoleNames(policy));
      text(policy.using_text);
      text(policy.check_text);
      if (!rows.Emit()) return false;
    }
    return true;
  });
}

constexpr ColumnSpec kTables[] = {{"namespace_id", T},
                                  {"table_name", T},
                                  {"table_type", T},
                                  {"storage_id", T, kNullable},
                                  {"version", B},
                                  {"options", T, kNullable},
                                  {"comment", T, kNullable},
                                  {"updated_at", Ts},
                                  {"created_at", Ts},
                                  {"logical_rows", B, kNullable},
                                  {"deleted_rows", B, kNullable},
                                  {"stored_bytes", B, kNullable}};

// A list of tables reads up to this many bytes to count the rows of tables whose count is not
// known; the remaining tables show NULL. SHOW STATS always counts.
constexpr uint64_t kCountedBytes = 32 << 20;

Status AppendStats(const SystemSources& sources, const TableInfo& table, uint64_t* may_read,
                   RowWriter& rows) {
  shard::TableStats stats;
  const bool stored = table.kind != TableKind::kSystem && sources.store != nullptr;
  if (stored) {
    KDB_ASSIGN_OR_RETURN(stats, shard::StatsOfTable(*sources.store, sources.row_counts, table.id,
                                                    may_read, nullptr));
  }
  if (stats.count) {
    rows.Number(stats.count->rows).Number(stats.count->tombstones);
  } else {
    rows.Null().Null();
  }
  if (stored) {
    rows.Number(static_cast<int64_t>(stats.stored_bytes));
  } else {
    rows.Null();
  }
  return {};
}

Status FillTables(const ScanContext& context, RowWriter& rows) {
  uint64_t may_read = kCountedBytes;
  Status failed;
  KDB_RETURN_IF_ERROR(ForEachCatalogTable(context, [&](const TableInfo& table) {
    rows.Text(table.ns).Text(table.name).Text(TableKindName(table.kind));
    if (HasStorage(table)) {
      rows.Text(table.options.storage_id);
    } else {
      rows.Null();
    }
    rows.Number(static_cast<int64_t>(table.versions.size()))
        .Owned(catalog::OptionsJson(table))
        .TextOrNull(table.comment)
        .Millis(VersionMillis(table, table.versions.size()))
        .Millis(table.created_millis);
    failed = AppendStats(context.sources, table, &may_read, rows);
    return failed.ok() && rows.Emit();
  }));
  return failed;
}

constexpr ColumnSpec kColumns[] = {{"namespace_id", T},   {"table_name", T},
                                   {"version", B},        {"column_id", B},
                                   {"column_name", T},    {"comment", T, kNullable},
                                   {"data_type", T},      {"default_value", T, kNullable},
                                   {"ordinal", B},        {"nullable", Flag},
                                   {"primary_key", Flag}, {"primary_key_pos", B, kNullable}};

bool EmitColumn(const TableInfo& table, size_t ordinal, RowWriter& rows) {
  const Column& column = table.schema->column(ordinal);
  rows.Text(table.ns)
      .Text(table.name)
      .Number(static_cast<int64_t>(table.versions.size()))
      .Number(column.id)
      .Text(column.name)
      .TextOrNull(column.comment)
      .Owned(SqlTypeName(column.type));
  if (std::optional<std::string> text = catalog::DefaultText(column)) {
    rows.Owned(std::move(*text));
  } else {
    rows.Null();
  }
  rows.Number(static_cast<int64_t>(ordinal) + 1).Bool(column.nullable);
  rows.Bool(table.IsInPrimaryKey(column));
  if (table.IsInPrimaryKey(column)) {
    const catalog::IndexInfo* const key = table.PrimaryIndex();
    rows.Number(key == nullptr
                    ? 1
                    : 1 + (std::find(key->columns.begin(), key->columns.end(), column.id) -
                           key->columns.begin()));
  } else {
    rows.Null();
  }
  return rows.Emit();
}

Status FillColumns(const ScanContext& context, RowWriter& rows) {
  return ForEachCatalogTable(context, [&](const TableInfo& table) {
    for (size_t i = 0; i < table.schema->size(); ++i) {
      if (!EmitColumn(table, i, rows)) return false;
    }
    return true;
  });
}

constexpr ColumnSpec kStorages[] = {{"storage_id", T, kKey},
                                    {"storage_name", T},
                                    {"description", T, kNullable},
                                    {"storage_type", T},
                                    {"base_directory", T},
                                    {"credentials", J, kNullable},
                                    {"config_json", J, kNullable},
                                    {"shared_tables_template", T},
                                    {"user_tables_template", T},
                                    {"created_at", Ts},
                                    {"updated_at", Ts}};

Status FillStorages(const ScanContext& context, RowWriter& rows) {
  if (context.catalog == nullptr) return {};
  KDB_ASSIGN_OR_RETURN(const std::vector<catalog::StorageInfo> all,
                       context.catalog->ListStorages());
  for (const catalog::StorageInfo& storage : all) {
    if (!rows.Text(storage.id)
             .Text(storage.name)
             .TextOrNull(storage.description)
             .Text(storage.type)
             .Text(storage.base_directory)
             .TextOrNull(storage.credentials_json)
             .TextOrNull(storage.config_json)
             .Text(storage.shared_template)
             .Text(storage.user_template)
             .Millis(storage.created_millis)
             .Millis(storage.updated_millis)
             .Emit()) {
      break;
    }
  }
  return {};
}

constexpr ColumnSpec kTypes[] = {{"namespace_id", T, kKey},
                                 {"type_name", T, kKey},
                                 {"definition", T},
                                 {"created_by", T, kNullable},
                                 {"created_at", Ts}};

Status FillTypes(const ScanContext& context, RowWriter& rows) {
  if (context.catalog == nullptr) return {};
  return context.catalog->ForEachType([&rows](const catalog::TypeInfo& type) {
    rows.Text(type.ns).Text(type.name).Text(type.definition).TextOrNull(type.created_by);
    return rows.Millis(type.created_millis).Emit();
  });
}

// The shape of what DESCRIBE TABLE answers.
constexpr ColumnSpec kDescribe[] = {{"column_name", T},
                                    {"ordinal_position", I},
                                    {"column_id", B},
                                    {"data_type", T},
                                    {"is_nullable", Flag},
                                    {"is_primary_key", Flag},
                                    {"column_default", T, kNullable},
                                    {"column_comment", T, kNullable},
                                    {"schema_version", I}};

constexpr TableSpec kCatalogTables[] = {
    {"system", "namespaces", true, kNamespaces, FillNamespaces},
    {"system", "schemas", true, kSchemas, FillSchemas},
    {"system", "storages", true, kStorages, FillStorages},
    {"system", "table_policies", true, kTablePolicies, FillTablePolicies},
    {"system", "types", true, kTypes, FillTypes},
    {"system", "tables", false, kTables, FillTables},
    {"system", "columns", false, kColumns, FillColumns},
    {"system", "describe", false, kDescribe, nullptr}};

}  // namespace

std::span<const TableSpec> CatalogTables() { return kCatalogTables; }

}  // namespace kalamdb::system
