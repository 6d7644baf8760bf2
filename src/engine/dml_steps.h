// The steps of an INSERT, UPDATE or DELETE before and after its commit. Every path that writes rows
// takes them, whether it runs on an I/O thread or on a worker:
//
//   PrepareDml -> the open transaction, or the commit thread -> ReportDml
#pragma once

#include "dml/dml.h"
#include "engine/deps.h"
#include "engine/session.h"
#include "engine/statement_rows.h"

namespace kalamdb::engine {

// SHARED tables cannot be written on behalf of another user, STREAM tables take no part in
// transactions, and uploaded files must go to the table that they were stored for.
Status CheckWriteTarget(const Scope& scope, const catalog::TableInfo& table, bool in_transaction);

// Checks the target, and finds the rows to write on a snapshot, which ends with the call. Errors:
// those of DmlPlan::Prepare.
Result<query::PreparedDml> PrepareDml(const query::DmlPlan& plan, const Scope& scope,
                                      const Session& session, query::RunContext context);

// The result of a statement whose rows were written or staged. Writes those of RETURNING to `rows`.
Result<StatementResult> ReportDml(const query::PreparedDml& prepared,
                                  const shard::CommandOutcome& outcome, const Session& session,
                                  const query::RunContext& context, StatementRows& rows);

}  // namespace kalamdb::engine
