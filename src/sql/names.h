// What namespaces, tables and columns may be called.
#pragma once

#include <string>
#include <string_view>

#include "base/status.h"
#include "sql/dialect.h"

namespace kalamdb::sql {

// Holds the ordinary tables that the server makes for itself.
inline constexpr std::string_view kDbaNamespace = "dba";

inline constexpr size_t kMaxNameLength = 64;

// Each returns the reason why the name cannot be given to something new, empty when it can. Any
// case. PostgreSQL's clients quote names: they may use reserved words, and tables may begin with _.
std::string BadNamespaceNameReason(std::string_view name);
std::string BadTableNameReason(std::string_view name, Dialect dialect = Dialect::kKalam);
// Complete: "Invalid column name 'c': <reason>".
std::string BadColumnNameReason(std::string_view name, Dialect dialect = Dialect::kKalam);

// Letters, digits, - and _.
bool IsStorageId(std::string_view id);

// system, information_schema, pg_catalog, datafusion: no DDL and no DML of users.
bool IsSystemNamespace(std::string_view name);
// Names of system columns, in use or kept free (_seq, _deleted, _id, ...).
bool IsReservedColumn(std::string_view name);
// Words that the grammar needs for itself.
bool IsReservedWord(std::string_view word);

// Refuses what only a shell or a storage service would understand. `title` begins the error.
Status CheckLocalDirectory(std::string_view title, std::string_view directory);

}  // namespace kalamdb::sql
