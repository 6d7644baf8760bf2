// SET and KILL.
#include <fmt/format.h>

#include "sql/own_statements.h"

namespace kalamdb::sql {

namespace {

template <typename Kill>
Result<StatementVariant> ParseKill(TokenCursor cursor, std::string_view what) {
  std::optional<std::string> id = cursor.BareOrQuoted();
  if (!id || id->empty()) return cursor.Expected(what);
  if (Status bad = cursor.ExpectEnd(); !bad.ok()) return bad;
  return StatementVariant(Kill{std::move(*id)});
}

}  // namespace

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
