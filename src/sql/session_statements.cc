// Transactions, SET, KILL.
#include <fmt/format.h>

#include "sql/own_statements.h"

namespace kalamdb::sql {

namespace {

// There is one isolation level, which also keeps the promises of the weaker ones.
Status ParseTransactionMode(TokenCursor* cursor, Begin* begin) {
  if (cursor->AcceptAll({"ISOLATION", "LEVEL"})) {
    if (cursor->Accept("SERIALIZABLE")) {
      return NotImplemented("SERIALIZABLE is not supported: the isolation is REPEATABLE READ");
    }
    if (cursor->AcceptAll({"REPEATABLE", "READ"}) || cursor->AcceptAll({"READ", "COMMITTED"}) ||
        cursor->AcceptAll({"READ", "UNCOMMITTED"})) {
      return {};
    }
  } else if (cursor->AcceptAll({"READ", "ONLY"})) {
    begin->read_only = true;
    return {};
  } else if (cursor->AcceptAll({"READ", "WRITE"})) {
    begin->read_only = false;
    return {};
  } else if (cursor->AcceptAll({"NOT", "DEFERRABLE"}) || cursor->Accept("DEFERRABLE")) {
    return {};
  }
  return cursor->Expected("a transaction mode");
}

Status ExpectEndOfTransaction(TokenCursor* cursor) {
  if (!cursor->Accept("WORK")) cursor->Accept("TRANSACTION");
  cursor->AcceptAll({"AND", "NO", "CHAIN"});
  return cursor->ExpectEnd();
}

template <typename Statement>
Result<StatementVariant> ParseSavepointName(TokenCursor cursor) {
  Result<std::string> name = cursor.Name("the name of a savepoint");
  if (!name.ok()) return name.status();
  if (Status bad = cursor.ExpectEnd(); !bad.ok()) return bad;
  return StatementVariant(Statement{name.Take()});
}

template <typename Kill>
Result<StatementVariant> ParseKill(TokenCursor cursor, std::string_view what) {
  std::optional<std::string> id = cursor.BareOrQuoted();
  if (!id || id->empty()) return cursor.Expected(what);
  if (Status bad = cursor.ExpectEnd(); !bad.ok()) return bad;
  return StatementVariant(Kill{std::move(*id)});
}

}  // namespace

Result<StatementVariant> ParseBegin(TokenCursor cursor) {
  if (!cursor.Accept("WORK")) cursor.Accept("TRANSACTION");
  Begin begin;
  for (bool first = true; !cursor.AtEnd(); first = false) {
    if (!first) cursor.AcceptSymbol(',');
    KDB_RETURN_IF_ERROR(ParseTransactionMode(&cursor, &begin));
  }
  return StatementVariant(begin);
}

Result<StatementVariant> ParseCommit(TokenCursor cursor) {
  if (Status bad = ExpectEndOfTransaction(&cursor); !bad.ok()) return bad;
  return StatementVariant(Commit{});
}

Result<StatementVariant> ParseRollback(TokenCursor cursor) {
  TokenCursor to = cursor;
  if (!to.Accept("WORK")) to.Accept("TRANSACTION");
  if (to.Accept("TO")) {
    to.Accept("SAVEPOINT");
    return ParseSavepointName<RollbackTo>(to);
  }
  if (Status bad = ExpectEndOfTransaction(&cursor); !bad.ok()) return bad;
  return StatementVariant(Rollback{});
}

Result<StatementVariant> ParseSetSavepoint(TokenCursor cursor) {
  return ParseSavepointName<SetSavepoint>(cursor);
}

Result<StatementVariant> ParseReleaseSavepoint(TokenCursor cursor) {
  cursor.Accept("SAVEPOINT");
  return ParseSavepointName<ReleaseSavepoint>(cursor);
}

Result<StatementVariant> ParseKillTransaction(TokenCursor cursor) {
  return ParseKill<KillTransaction>(cursor, "the id of a transaction");
}

Result<StatementVariant> ParseKillStatement(TokenCursor cursor) {
  return ParseKill<KillStatement>(cursor, "the id of a statement (system.running_statements)");
}

Result<StatementVariant> ParseSet(TokenCursor cursor) {
  SetOption set;
  if (!cursor.Accept("SESSION")) cursor.Accept("LOCAL");
  if (cursor.AcceptAll({"TIME", "ZONE"})) {
    set.name = "timezone";
  } else {
    do {
      Result<std::string> part = cursor.Name("a setting");
      if (!part.ok()) return part.status();
      if (!set.name.empty()) set.name += '.';
      set.name += *part;
    } while (cursor.AcceptSymbol('.'));
    if (!cursor.AcceptSymbol('=') && !cursor.Accept("TO")) return cursor.Expected("TO");
  }
  if (cursor.AtEnd()) return cursor.Expected("a value");
  return StatementVariant(std::move(set));
}

Result<StatementVariant> ParseKillJob(TokenCursor cursor) {
  std::optional<std::string> id = cursor.BareOrQuoted();
  if (!id || id->empty()) return InvalidSql("KILL JOB requires a job_id");
  if (Status bad = cursor.ExpectEnd(); !bad.ok()) return bad;
  if (!BadIdReason(*id).empty()) return InvalidSql("KILL JOB requires a job_id");
  return StatementVariant(KillJob{std::move(*id)});
}

Result<StatementVariant> ParseKillLiveQuery(TokenCursor cursor) {
  std::optional<std::string> id = cursor.BareOrQuoted();
  if (!id) return cursor.Expected("a live query id");
  if (Status bad = cursor.ExpectEnd(); !bad.ok()) return bad;
  if (id->empty()) return InvalidSql("Live query ID cannot be empty");
  // User ids may hold dashes themselves: only that there are three parts can be told here.
  size_t dashes = 0;
  for (size_t i = 1; i + 1 < id->size(); ++i) dashes += (*id)[i] == '-';
  if (dashes < 2) {
    return InvalidSql(
        fmt::format("Invalid live_query_id format: {}. Expected: "
                    "{{user_id}}-{{connection_id}}-{{subscription_id}}",
                    *id));
  }
  return StatementVariant(KillLiveQuery{std::move(*id)});
}

}  // namespace kalamdb::sql
