// BEGIN, COMMIT, ROLLBACK, savepoints, KILL TRANSACTION. Each returns the message of its result.
#pragma once

#include <string>
#include <vector>

#include "engine/session.h"
#include "engine/statement_traits.h"
#include "shard/command.h"
#include "sql/statement.h"

namespace kalamdb::engine {

// `lasting`: the transaction stays open after this request.
Result<Report> BeginTransaction(const EngineDeps& deps, Session* session, bool lasting);
// What BEGIN answers.
Report TransactionStarted(std::string_view id);
// The transaction is over, whatever it returns. kConflict: somebody else committed first. Worker
// threads only.
Result<Report> CommitTransaction(const EngineDeps& deps, Session* session, const StopToken& stop);
// CommitTransaction in two steps, for threads that must not wait. BeginCommit returns the command
// for the writer; its error ends the transaction. EndCommit reports the outcome, after the owner
// has ended the transaction `id`. An empty commit is kOk.
Result<shard::Command> BeginCommit(const EngineDeps& deps, Session* session);
Result<Report> EndCommit(Session* session, std::string_view id, const Status& outcome);
Result<Report> RollbackTransaction(Session* session);
Result<Report> SetSavepoint(Session* session, const sql::SetSavepoint& s);
Result<Report> RollbackToSavepoint(Session* session, const sql::RollbackTo& s);
Result<Report> ReleaseSavepoint(Session* session, const sql::ReleaseSavepoint& s);
Result<Report> KillTransaction(const EngineDeps& deps, const Scope& scope,
                               const sql::KillTransaction& s);
Result<Report> KillStatement(const EngineDeps& deps, const Scope& scope,
                             const sql::KillStatement& s);

// Whether the transaction accepts a statement of this kind.
Status CheckTransaction(const OpenTransaction& t, const StatementTraits& traits);
// Whether one transaction of the caller may write so much. BeginCommit checks this.
Status CheckTransactionWrites(const EngineDeps& deps, const Session& session,
                              const shard::Command& writes);

}  // namespace kalamdb::engine
