// Statements that list things: SHOW ..., DESCRIBE ..., SUBSCRIBE TO. They write rows into the
// answer.
#pragma once

#include "engine/deps.h"
#include "engine/statement_rows.h"
#include "sql/statement.h"

namespace kalamdb::engine {

Status ShowNamespaces(const EngineDeps& deps, StatementRows& rows);
Status ShowTables(const EngineDeps& deps, const Scope& scope, const sql::ShowTables& s,
                  StatementRows& rows);
Status ShowStorages(const EngineDeps& deps, const Scope& scope, StatementRows& rows);
// Roles other than dba and system see only their own scopes.
Status ShowManifest(const EngineDeps& deps, const Scope& scope, StatementRows& rows);
// The caller's own exports.
Status ShowExport(const EngineDeps& deps, const Scope& scope, StatementRows& rows);
// Covers all rows of the table. In a table with owners, a non-admin gets only their own rows.
Status ShowStats(const EngineDeps& deps, const Scope& scope, const sql::ShowStats& s,
                 const StopToken& stop, StatementRows& rows);
Status ShowAll(const EngineDeps& deps, StatementRows& rows);
Status ShowColumns(const EngineDeps& deps, const Scope& scope, const sql::ShowColumns& s,
                   StatementRows& rows);
Status DescribeTable(const EngineDeps& deps, const Scope& scope, const sql::DescribeTable& s,
                     StatementRows& rows);
// The statement that recreates the table, without its rows.
Status ShowCreateTable(const EngineDeps& deps, const Scope& scope, const sql::ShowCreateTable& s,
                       StatementRows& rows);
Status DescribeQueryEngine(const EngineDeps& deps, const Scope& scope,
                           const sql::DescribeQueryEngine& s, StatementRows& rows);
Status SubscribeTo(const EngineDeps& deps, const Scope& scope, const sql::SubscribeTo& s,
                   StatementRows& rows);

}  // namespace kalamdb::engine
