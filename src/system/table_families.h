// The tables of this room, one function per file.
#pragma once

#include <functional>
#include <span>

#include "system/computed_table.h"

namespace kalamdb::system {

std::span<const TableSpec> AccountTables();  // users, audit_log
std::span<const TableSpec>
CatalogTables();                         // namespaces, schemas, storages, tables, columns, describe
std::span<const TableSpec> JobTables();  // jobs, job_nodes
std::span<const TableSpec> TopicTables();              // topics, and what is of them
std::span<const TableSpec> ManifestTables();           // manifest
std::span<const TableSpec> OwnerTables();              // table_owners
std::span<const TableSpec> SessionTables();            // live, sessions, transactions
std::span<const TableSpec> CostTables();               // costs, slow_statements, running_statements
std::span<const TableSpec> StatsTables();              // stats
std::span<const TableSpec> MemoryTables();             // memory
std::span<const TableSpec> SettingsTables();           // settings
std::span<const TableSpec> ServerLogTables();          // server_logs
std::span<const TableSpec> ClusterTables();            // cluster, cluster_groups
std::span<const TableSpec> DatatypeTables();           // datatypes
std::span<const TableSpec> InformationSchemaTables();  // information_schema.*
std::span<const TableSpec> PgCatalogTables();          // pg_catalog.*, but for:
std::span<const TableSpec> PgIndexTables();            // pg_index, pg_indexes, pg_constraint
std::span<const TableSpec> PgTypeTables();             // pg_type, pg_enum
std::span<const TableSpec> PgSequenceTables();         // pg_sequence, pg_sequences, pg_depend

// Whether lists of tables show it to this role. Those of pg_catalog would only clutter them.
inline bool IsListed(const TableSpec& spec, Role role) {
  return spec.ns != "pg_catalog" && (spec.ns != "system" || IsAdmin(role));
}

// All of them; `visit` returns false to stop.
void ForEachTableSpec(const std::function<bool(const TableSpec&)>& visit);

}  // namespace kalamdb::system
