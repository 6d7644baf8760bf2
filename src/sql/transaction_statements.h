// The grammar of BEGIN, COMMIT, ROLLBACK and savepoints, for the engine and for the sessions of
// PostgreSQL's wire. The cursor starts after the words that identify the statement.
#pragma once

#include <optional>
#include <string_view>

#include "base/status.h"
#include "sql/statement.h"
#include "sql/token_cursor.h"

namespace kalamdb::sql {

// Of two modes that contradict each other the last one counts, as in PostgreSQL.
struct TransactionModes {
  std::string_view isolation;  // in lower case, such as "read committed"; empty: not given
  std::optional<bool> read_only;
};
// ISOLATION LEVEL ..., READ ONLY and so on, to the end of the statement.
Result<TransactionModes> ParseTransactionModes(TokenCursor cursor);
// The same behind BEGIN, which may have the word WORK or TRANSACTION first.
Result<TransactionModes> ParseModesOfBegin(TokenCursor cursor);

Result<StatementVariant> ParseBegin(TokenCursor cursor);
Result<StatementVariant> ParseCommit(TokenCursor cursor);
// With or without a savepoint.
Result<StatementVariant> ParseRollback(TokenCursor cursor);
Result<StatementVariant> ParseSetSavepoint(TokenCursor cursor);
Result<StatementVariant> ParseReleaseSavepoint(TokenCursor cursor);

}  // namespace kalamdb::sql
