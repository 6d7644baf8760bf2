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
// Others than dba and system see scopes of their own only.
Status ShowManifest(const EngineDeps& deps, const Scope& scope, StatementRows& rows);
// The caller's own exports.
Status ShowExport(const EngineDeps& deps, const Scope& scope, StatementRows& rows);
// Of all rows of the table, or of the caller's own where others than admins see no more of it.
Status ShowStats(const EngineDeps& deps, const Scope& scope, const sql::ShowStats& s,
                 const StopToken& stop, StatementRows& rows);
Status ShowAll(const EngineDeps& deps, StatementRows& rows);
Status ShowColumns(const EngineDeps& deps, const Scope& scope, const sql::ShowColumns& s,
                   StatementRows& rows);
Status DescribeTable(const EngineDeps& deps, const Scope& scope, const sql::DescribeTable& s,
                     StatementRows& rows);
// The statement that makes the table anew, without its rows.
Status ShowCreateTable(const EngineDeps& deps, const Scope& scope, const sql::ShowCreateTable& s,
                       StatementRows& rows);
Status DescribeQueryEngine(const EngineDeps& deps, const Scope& scope,
                           const sql::DescribeQueryEngine& s, StatementRows& rows);
Status SubscribeTo(const EngineDeps& deps, const Scope& scope, const sql::SubscribeTo& s,
                   StatementRows& rows);

}  // namespace kalamdb::engine
