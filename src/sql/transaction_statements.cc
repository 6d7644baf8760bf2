#include "sql/transaction_statements.h"

namespace kalamdb::sql {

namespace {

constexpr std::string_view kSerializable = "serializable";

void SkipWorkOrTransaction(TokenCursor* cursor) {
  if (!cursor->Accept("WORK")) cursor->Accept("TRANSACTION");
}

Result<std::string_view> ParseIsolationLevel(TokenCursor* cursor) {
  using std::literals::operator""sv;
  if (cursor->Accept("SERIALIZABLE")) return kSerializable;
  if (cursor->AcceptAll({"REPEATABLE", "READ"})) return "repeatable read"sv;
  if (cursor->AcceptAll({"READ", "COMMITTED"})) return "read committed"sv;
  if (cursor->AcceptAll({"READ", "UNCOMMITTED"})) return "read uncommitted"sv;
  return cursor->Expected("an isolation level");
}

// Behind COMMIT or ROLLBACK, and WORK.
template <typename Statement>
Result<StatementVariant> ParseEndOfTransaction(TokenCursor cursor) {
  cursor.AcceptAll({"AND", "NO", "CHAIN"});
  KDB_RETURN_IF_ERROR(cursor.ExpectEnd());
  return StatementVariant(Statement{});
}

template <typename Statement>
Result<StatementVariant> ParseSavepointName(TokenCursor cursor) {
  KDB_ASSIGN_OR_RETURN(std::string name, cursor.Name("the name of a savepoint"));
  KDB_RETURN_IF_ERROR(cursor.ExpectEnd());
  return StatementVariant(Statement{std::move(name)});
}

// [SAVEPOINT] name, where the name may be "savepoint".
template <typename Statement>
Result<StatementVariant> ParseEarlierSavepoint(TokenCursor cursor) {
  if (cursor.Peek(1).kind != TokenKind::kEnd) cursor.Accept("SAVEPOINT");
  return ParseSavepointName<Statement>(cursor);
}

}  // namespace

Result<TransactionModes> ParseTransactionModes(TokenCursor cursor) {
  TransactionModes modes;
  for (bool first = true; !cursor.AtEnd(); first = false) {
    if (!first) cursor.AcceptSymbol(',');
    if (cursor.AcceptAll({"ISOLATION", "LEVEL"})) {
      KDB_ASSIGN_OR_RETURN(modes.isolation, ParseIsolationLevel(&cursor));
    } else if (cursor.AcceptAll({"READ", "ONLY"})) {
      modes.read_only = true;
    } else if (cursor.AcceptAll({"READ", "WRITE"})) {
      modes.read_only = false;
    } else if (!cursor.AcceptAll({"NOT", "DEFERRABLE"}) && !cursor.Accept("DEFERRABLE")) {
      return cursor.Expected("a transaction mode");
    }
  }
  return modes;
}

Result<TransactionModes> ParseModesOfBegin(TokenCursor cursor) {
  SkipWorkOrTransaction(&cursor);
  return ParseTransactionModes(cursor);
}

Result<StatementVariant> ParseBegin(TokenCursor cursor) {
  KDB_ASSIGN_OR_RETURN(const TransactionModes modes, ParseModesOfBegin(cursor));
  // There is one isolation level, which also keeps the promises of the weaker ones.
  if (modes.isolation == kSerializable)
    return NotImplemented("SERIALIZABLE is not supported: the isolation is REPEATABLE READ");
  return StatementVariant(Begin{modes.read_only.value_or(false)});
}

Result<StatementVariant> ParseCommit(TokenCursor cursor) {
  SkipWorkOrTransaction(&cursor);
  return ParseEndOfTransaction<Commit>(cursor);
}

Result<StatementVariant> ParseRollback(TokenCursor cursor) {
  SkipWorkOrTransaction(&cursor);
  if (cursor.Accept("TO")) return ParseEarlierSavepoint<RollbackTo>(cursor);
  return ParseEndOfTransaction<Rollback>(cursor);
}

Result<StatementVariant> ParseSetSavepoint(TokenCursor cursor) {
  return ParseSavepointName<SetSavepoint>(cursor);
}

Result<StatementVariant> ParseReleaseSavepoint(TokenCursor cursor) {
  return ParseEarlierSavepoint<ReleaseSavepoint>(cursor);
}

}  // namespace kalamdb::sql
