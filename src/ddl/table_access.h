// What statements about tables check before they look at the table.
#pragma once

#include <boost/json/value.hpp>
#include <optional>
#include <string_view>

#include "ddl/deps.h"
#include "sql/statement.h"

namespace kalamdb::ddl {

// The namespace of `name`, the scope's when it names none.
std::string_view NamespaceOf(const sql::TableName& name, const Scope& scope);
// `dba` is for administrators. `verb`: create, alter, drop, use.
Status CheckMayUseNamespace(const Scope& scope, std::string_view ns, std::string_view verb);
// The same for a change, which nobody makes in the system's namespaces.
Status CheckNamespace(const Scope& scope, std::string_view ns, std::string_view table,
                      std::string_view verb);
Status CheckNotAnonymous(const Scope& scope);

// Whether the scope may alter the table: by its role, or as its creator while it passes
// CheckOnlyOwnRows.
Status CheckMayAlter(const Deps& deps, const Scope& scope, const catalog::TableInfo& table);
// See binder/own_rows.h. In a transaction, COMMIT checks it again for the same user.
Status CheckOnlyOwnRows(const Deps& deps, const Scope& scope, const catalog::TableInfo& table);
// Finds the table that a statement alters, and makes all checks above. Those that need no table
// come first, so that a refusal does not tell whether it exists.
Result<catalog::TablePtr> FindToAlter(const Deps& deps, const Scope& scope,
                                      const sql::TableName& name);

// kLimit: the statement would make the table too large for memory. `wanted` is the table that the
// catalog has prepared; `old` is null for a new one. It never refuses an undo.
Status CheckGrowth(const Deps& deps, const Scope& scope, const catalog::TableInfo* old,
                   const catalog::TableInfo& wanted);
// Call it before `table` is created or dropped. That writes the definitions of all tables
// that it refers to in one commit. kLimit: they are too large together for an ordinary account.
Status CheckReferredSize(const Deps& deps, const Scope& scope, const catalog::TableInfo& table);

// Whether the account may bring the namespace to its tables in the catalog and `more` new ones.
// Each table takes memory and disk as long as it is there.
Status CheckTableLimit(const Deps& deps, const Scope& scope, const std::string& ns, size_t more);

// The namespace option for applications whose users write their own SQL.
inline constexpr std::string_view kUsersCreateTables = "users_create_tables";
// It is on by default, except where sign-up is open to everybody.
bool MayHoldTablesOfUsers(const ServerConfig& config, const catalog::NamespaceInfo& ns);
// Reads true and false, also in quotes; nothing for other values.
std::optional<bool> FlagOf(const boost::json::value& option);

}  // namespace kalamdb::ddl
