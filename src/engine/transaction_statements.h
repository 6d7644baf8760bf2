// BEGIN, COMMIT, ROLLBACK, savepoints, KILL TRANSACTION. Each returns the message of its result.
#pragma once

#include <string>
#include <vector>

#include "engine/session.h"
#include "shard/command.h"
#include "sql/statement.h"

namespace kalamdb::engine {

// `lasting`: for more than this request.
Result<std::string> BeginTransaction(const EngineDeps& deps, Session* session, bool lasting);
// The transaction is over, whatever it returns. kConflict: somebody else committed first. Worker
// threads only.
Result<std::string> CommitTransaction(const EngineDeps& deps, Session* session,
                                      const StopToken& stop);
// The same for who must not wait: what the writer has to commit; and, when the transaction `id` has
// been ended by its owner, what came of it. Nothing to commit is kOk. An error of the first ends
// the transaction.
Result<shard::Command> BeginCommit(const EngineDeps& deps, Session* session);
// What BEGIN answers.
std::string TransactionStarted(std::string_view id);
Result<std::string> EndCommit(Session* session, std::string_view id, const Status& outcome);
Result<std::string> RollbackTransaction(Session* session);
Result<std::string> SetSavepoint(Session* session, const sql::SetSavepoint& s);
Result<std::string> RollbackToSavepoint(Session* session, const sql::RollbackTo& s);
Result<std::string> ReleaseSavepoint(Session* session, const sql::ReleaseSavepoint& s);
Result<std::string> KillTransaction(const EngineDeps& deps, const Scope& scope,
                                    const sql::KillTransaction& s);
Result<std::string> KillStatement(const EngineDeps& deps, const Scope& scope,
                                  const sql::KillStatement& s);

// Whether the open transaction, if there is one, takes the statement. What ends or repairs a
// transaction it always takes.
Status CheckTransaction(const Session& session, const sql::Statement& statement);

}  // namespace kalamdb::engine
