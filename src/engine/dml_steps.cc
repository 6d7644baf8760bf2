#include "engine/dml_steps.h"

#include <fmt/format.h>

namespace kalamdb::engine {
namespace {

// The error for a RETURNING that fails after the commit. Every other error means "not written".
Status WrittenWithoutAnswer(const Status& why) {
  return {ErrorCode::kOutcomeUnknown,
          fmt::format("the rows were written, but RETURNING failed: {}", why.message())};
}

}  // namespace

Status CheckWriteTarget(const Scope& scope, const catalog::TableInfo& table, bool in_transaction) {
  if (in_transaction && table.kind == TableKind::kStream) {
    return InvalidOperation("stream tables are not supported inside explicit transactions",
                            Reason::kActiveTransaction);
  }
  // Files are kept under the table's id, which TRUNCATE changes.
  if (scope.upload_table != 0 && scope.upload_table != table.id) {
    return {ErrorCode::kConflict,
            fmt::format("{} was emptied or made anew during the upload; retry", table.qualified())};
  }
  if (!scope.impersonating() || table.kind != TableKind::kShared) return {};
  return InvalidOperation(
      fmt::format("EXECUTE AS USER is not allowed on SHARED tables (table '{}:{}'). AS USER "
                  "impersonation is only "
                  "supported for USER and STREAM tables.",
                  table.ns, table.name));
}

Result<query::PreparedDml> PrepareDml(const query::DmlPlan& plan, const Scope& scope,
                                      const Session& session, query::RunContext context) {
  const bool in_transaction = static_cast<bool>(session.transaction);
  KDB_RETURN_IF_ERROR(CheckWriteTarget(scope, *plan.table(), in_transaction));
  // A transaction decides mutations here, so that its next statement sees their result.
  context.decide_before_submit |= in_transaction;
  // A short statement that reads no row saves the snapshot.
  if (plan.needs_snapshot() || !context.must_be_short()) context.view = context.view.Fixed();
  return plan.Prepare(context);
}

Result<StatementResult> ReportDml(const query::PreparedDml& prepared,
                                  const shard::CommandOutcome& outcome, const Session& session,
                                  const query::RunContext& context, StatementRows& rows) {
  StatementResult result;
  if (!prepared.returning()) {
    result.kind = StatementResult::Kind::kChanged;
    result.changed = prepared.kind;
    result.count = prepared.ChangedRows(outcome);
    return result;
  }
  if (Status bad = prepared.EmitRows(context, outcome.rows, rows); !bad.ok()) {
    return session.transaction || outcome.rows.empty() ? bad : WrittenWithoutAnswer(bad);
  }
  result.kind = StatementResult::Kind::kRows;
  result.count = rows.rows();
  return result;
}

}  // namespace kalamdb::engine
