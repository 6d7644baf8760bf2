// The tables of the namespace `dba` that the server itself keeps: ordinary SHARED tables, made at
// start.
#pragma once

#include "catalog/catalog.h"
#include "shard/executor.h"
#include "sql/names.h"

namespace kalamdb::system {

using sql::kDbaNamespace;
inline constexpr std::string_view kNotificationsTable = "notifications";
inline constexpr std::string_view kStatsTable = "stats";

// Creates what is missing, and closes `stats` again if somebody has opened it. Columns that an
// administrator added stay. Waits for commits: at start or on worker threads.
Status EnsureDbaTables(catalog::Catalog* catalog, shard::CommandExecutor* executor,
                       int64_t now_millis);

// Likewise the namespace `public`, which clients of PostgreSQL take for granted.
Status EnsurePublicNamespace(catalog::Catalog* catalog, shard::CommandExecutor* executor,
                             int64_t now_millis);

}  // namespace kalamdb::system
