#include "engine/transaction_statements.h"

#include <fmt/format.h>

#include <utility>

#include "catalog/conflicts.h"
#include "catalog/index_key.h"
#include "catalog/postings.h"
#include "dml/write_memory.h"

namespace kalamdb::engine {

namespace {

Status NoTransaction(std::string_view statement) {
  return InvalidOperation(fmt::format("{} requires an active explicit SQL transaction", statement));
}

// Why nothing more can be done in it; OK while it can.
Status Lost(const OpenTransaction& t, std::string_view action) {
  switch (t.end.load()) {
    case OpenTransaction::End::kTimedOut:
      return InvalidOperation(
          fmt::format("cannot {} transaction '{}' because it timed out and was aborted", action,
                      t.id),
          Reason::kTransactionExpired);
    case OpenTransaction::End::kKilled:
      return InvalidOperation(
          fmt::format("cannot {} transaction '{}' because it was aborted", action, t.id));
    case OpenTransaction::End::kNone:
      break;
  }
  return {};
}

Status CheckMayCommit(const OpenTransaction& t) {
  KDB_RETURN_IF_ERROR(Lost(t, "commit"));
  if (!t.failed) return {};
  return InvalidOperation(fmt::format(
      "transaction '{}' was rolled back, because one of its statements had failed", t.id));
}

// For a transaction that has changes, which earlier requests have made. PostgreSQL commits what a
// transaction has written before it became read-only.
Status CheckMayCommitChanges(const Session& session) {
  const SqlRequest& request = session.request;
  if (!request.read_only || RulesOf(request.dialect).read_only_commits) return {};
  return InvalidOperation(
      fmt::format(
          "transaction '{}' was rolled back, because a read-only request cannot commit changes",
          session.transaction->id),
      Reason::kReadOnlyTransaction);
}

}  // namespace

Report TransactionStarted(std::string_view id) {
  return {fmt::format("Transaction started ({})", id)};
}

Result<Report> BeginTransaction(const EngineDeps& deps, Session* session, bool lasting) {
  if (session->transaction) {
    return Status(ErrorCode::kConflict,
                  fmt::format("request owner '{}' already has an active transaction '{}'",
                              session->caller.actor, session->transaction->id));
  }
  KDB_ASSIGN_OR_RETURN(
      TransactionPtr transaction,
      deps.transactions->Begin(session->caller.actor, session->caller.actor_role, lasting));
  session->transaction = TransactionLease(deps.transactions, std::move(transaction));
  return TransactionStarted(session->transaction->id);
}

Result<Report> CommitTransaction(const EngineDeps& deps, Session* session, const StopToken& stop) {
  Status outcome;
  if (session->transaction && session->transaction->ddl != nullptr) {
    outcome = CheckMayCommit(*session->transaction);
    if (outcome.ok()) outcome = CheckMayCommitChanges(*session);
    if (outcome.ok()) outcome = session->transaction->ddl->tables.Commit(session->caller, stop);
  } else {
    KDB_ASSIGN_OR_RETURN(shard::Command command, BeginCommit(deps, session));
    if (!command.empty()) {
      // The last statement of an atomic request may have been a long SELECT.
      outcome = ddl::CheckActor(deps, session->caller);
      if (outcome.ok())
        outcome =
            CommitPaused(deps.executor, shard::SenderOf(session->caller.actor), std::move(command))
                .status;
    }
  }
  const std::string id = session->transaction->id;
  session->transaction.End();
  return EndCommit(session, id, outcome);
}

Result<shard::Command> BeginCommit(const EngineDeps& deps, Session* session) {
  if (!session->transaction) return NoTransaction("COMMIT");
  OpenTransaction& t = *session->transaction;
  Status refused = CheckMayCommit(t);
  if (refused.ok()) {
    shard::Command writes = t.work->TakeWrites();
    if (!writes.empty()) refused = CheckMayCommitChanges(*session);
    if (refused.ok()) refused = CheckTransactionWrites(deps, *session, writes);
    if (refused.ok()) return writes;
  }
  session->transaction.End();
  return refused;
}

Status CheckTransactionWrites(const EngineDeps& deps, const Session& session,
                              const shard::Command& writes) {
  return query::CheckWriteCount(MostWritesOf(deps, session.caller), writes.rows);
}

Result<Report> EndCommit(Session* session, std::string_view id, const Status& outcome) {
  if (outcome.code() == ErrorCode::kRetry) return catalog::HappenedSinceBegin(outcome.message());
  if (outcome.code() == ErrorCode::kAlreadyExists) {
    return outcome.Prefixed(fmt::format("failed to commit transaction '{}': Already exists: ", id))
        .As(ErrorCode::kInvalidOperation);
  }
  KDB_RETURN_IF_ERROR(outcome);
  session->took_effect = true;
  return Report{fmt::format("Transaction committed ({})", id)};
}

Result<Report> RollbackTransaction(Session* session) {
  if (!session->transaction) return NoTransaction("ROLLBACK");
  Report report{fmt::format("Transaction rolled back ({})", session->transaction->id)};
  session->transaction.End();
  return report;
}

Result<Report> SetSavepoint(Session* session, const sql::SetSavepoint& s) {
  if (!session->transaction) return NoTransaction("SAVEPOINT");
  KDB_RETURN_IF_ERROR(session->transaction->work->SetSavepoint(s.name));
  return Report{fmt::format("Savepoint set ({})", s.name)};
}

Result<Report> RollbackToSavepoint(Session* session, const sql::RollbackTo& s) {
  if (!session->transaction) return NoTransaction("ROLLBACK TO SAVEPOINT");
  KDB_RETURN_IF_ERROR(session->transaction->work->RollbackTo(s.name));
  session->transaction->failed = false;
  return Report{fmt::format("Rolled back to savepoint ({})", s.name)};
}

Result<Report> ReleaseSavepoint(Session* session, const sql::ReleaseSavepoint& s) {
  if (!session->transaction) return NoTransaction("RELEASE SAVEPOINT");
  KDB_RETURN_IF_ERROR(session->transaction->work->ReleaseSavepoint(s.name));
  return Report{fmt::format("Savepoint released ({})", s.name)};
}

Result<Report> KillTransaction(const EngineDeps& deps, const Scope& scope,
                               const sql::KillTransaction& s) {
  KDB_RETURN_IF_ERROR(deps.transactions->Kill(s.id, scope.actor, IsAdmin(scope.role)));
  RecordAudit(deps, MakeAuditEntry(scope, "KILL_TRANSACTION", s.id));
  return Report{fmt::format("Transaction killed ({})", s.id)};
}

Result<Report> KillStatement(const EngineDeps& deps, const Scope& scope,
                             const sql::KillStatement& s) {
  if (deps.running == nullptr) return NotFound("No statement is listed");
  KDB_RETURN_IF_ERROR(deps.running->Kill(s.id, scope.actor, IsAdmin(scope.role)));
  RecordAudit(deps, MakeAuditEntry(scope, "KILL_STATEMENT", s.id));
  return Report{fmt::format("Statement is asked to end ({})", s.id)};
}

Status CheckTransaction(const OpenTransaction& t, const StatementTraits& traits) {
  if (traits.controls_transaction) return {};
  KDB_RETURN_IF_ERROR(Lost(t, "go on with"));
  if (traits.repairs_transaction) return {};
  if (t.failed) {
    return InvalidOperation(fmt::format(
        "a statement of transaction '{}' has failed: ROLLBACK it, or go back to a savepoint",
        t.id));
  }
  if (traits.fits_transactions || (t.lasting && traits.changes_tables)) return {};
  return InvalidOperation(
      fmt::format(
          "DDL is not allowed inside explicit transaction '{}'{}", t.id,
          t.lasting ? ", except for tables, indexes, views, types, sequences and CREATE or "
                      "DROP NAMESPACE: run this statement by itself"
                    : ": leave out BEGIN and \"atomic\", or use a transaction of several requests"),
      Reason::kActiveTransaction);
}

}  // namespace kalamdb::engine
