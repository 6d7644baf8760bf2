// Statements that list things: SHOW ..., DESCRIBE ..., SUBSCRIBE TO. They write rows into the
// answer.
#pragma once

#include "admin/deps.h"
#include "sql/statement.h"

namespace kalamdb::admin {

Status ShowNamespaces(const Deps& deps, const Scope& scope, const StopToken& stop,
                      query::ResultSink& rows);
Status ShowTables(const Deps& deps, const Scope& scope, const sql::ShowTables& s,
                  const StopToken& stop, query::ResultSink& rows);
Status ShowStorages(const Deps& deps, const Scope& scope, const StopToken& stop,
                    query::ResultSink& rows);
// Roles other than dba and system see only their own scopes.
Status ShowManifest(const Deps& deps, const Scope& scope, const StopToken& stop,
                    query::ResultSink& rows);
// The caller's own exports.
Status ShowExport(const Deps& deps, const Scope& scope, query::ResultSink& rows);
// Covers all rows of the table. In a table with owners, a non-admin gets only their own rows.
Status ShowStats(const Deps& deps, const Scope& scope, const sql::ShowStats& s,
                 const StopToken& stop, query::ResultSink& rows);
Status ShowAll(const Deps& deps, const Scope& scope, const StopToken& stop,
               query::ResultSink& rows);
Status ShowColumns(const Deps& deps, const Scope& scope, const sql::ShowColumns& s,
                   const StopToken& stop, query::ResultSink& rows);
Status DescribeTable(const Deps& deps, const Scope& scope, const sql::DescribeTable& s,
                     query::ResultSink& rows);
// The statement that recreates the table, without its rows.
Status ShowCreateTable(const Deps& deps, const Scope& scope, const sql::ShowCreateTable& s,
                       query::ResultSink& rows);
Status DescribeColumns(const Deps& deps, const Scope& scope, const sql::DescribeColumns& s,
                       query::ResultSink& rows);
Status SubscribeTo(const Deps& deps, const Scope& scope, const sql::SubscribeTo& s,
                   query::ResultSink& rows);
std::vector<query::ResultColumn> SubscribeColumns();

}  // namespace kalamdb::admin
