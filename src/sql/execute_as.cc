#include "sql/execute_as.h"

#include <fmt/format.h>

#include "base/ids.h"
#include "sql/token_cursor.h"

namespace kalamdb::sql {

namespace {

Status Malformed(std::string_view problem) {
  return {ErrorCode::kInvalidInput, fmt::format("EXECUTE AS USER {}", problem)};
}

// The id needs no account. So a placeholder or a keyword must not pass for one: the requests of all
// users would share its rows.
Result<Impersonation> ParseTarget(TokenCursor* cursor) {
  if (cursor->Peek().kind == TokenKind::kParam) {
    const int parameter = ParameterNumber(cursor->Text(cursor->Peek()));
    if (parameter == 0) return Malformed("has an invalid placeholder");
    cursor->Skip();
    if (cursor->AcceptCast() && !cursor->Accept("TEXT") && !cursor->Accept("VARCHAR"))
      return Malformed("takes its parameter as text");
    return Impersonation{.parameter = parameter};
  }
  Result<std::string> user = cursor->VerbatimName();
  if (!user.ok()) return Malformed(fmt::format("takes an id or $1: {}", user.status().message()));
  if (user->empty()) return Malformed("username cannot be empty");
  if (const std::string_view reason = BadIdReason(*user); !reason.empty()) {
    return Malformed(fmt::format("username {}", reason));
  }
  return Impersonation{.user = std::move(*user)};
}

}  // namespace

bool IsOpenExecuteAs(std::string_view text, Tokens tokens) {
  TokenCursor cursor(text, tokens);
  return cursor.AcceptAll({"EXECUTE", "AS", "USER"}) && cursor.AtEnd();
}

Result<std::optional<ExecuteAs>> ParseExecuteAs(std::string_view text, Tokens tokens) {
  TokenCursor cursor(text, tokens);
  if (!cursor.AcceptAll({"EXECUTE", "AS", "USER"})) return std::optional<ExecuteAs>();
  ExecuteAs wrapper;
  KDB_ASSIGN_OR_RETURN(wrapper.target, ParseTarget(&cursor));
  if (!cursor.IsSymbol('(')) return Malformed("must wrap SQL in parentheses");
  const size_t open = cursor.position();
  if (!cursor.SkipParentheses()) return Malformed("missing closing ')'");
  const size_t close = cursor.position() - 1;
  if (!cursor.AtEnd()) return Malformed("must contain exactly one wrapped SQL statement");
  wrapper.inner = tokens.subspan(open + 1, close - open - 1);
  if (wrapper.inner.empty()) return Malformed("requires a non-empty inner SQL statement");
  for (const Token& token : wrapper.inner) {
    if (token.symbol == ';') return Malformed("can only wrap a single SQL statement");
  }
  TokenCursor inner(text, wrapper.inner);
  if (inner.AcceptAll({"EXECUTE", "AS", "USER"})) {
    return InvalidSql("EXECUTE AS USER cannot be nested");
  }
  return std::optional<ExecuteAs>(std::move(wrapper));
}

}  // namespace kalamdb::sql
