#include "sql/query_parser.h"

#include <fmt/format.h>

#include <charconv>
#include <utility>

#include "base/characters.h"
#include "sql/bridge.h"
#include "sql/pg_parse.h"
#include "sql/rewrite.h"
#include "sql/token_cursor.h"

namespace kalamdb::sql {
namespace {

constexpr size_t kMaxTokens = 100'000;

// Without a blank between them. The grammar's lexer reads such a run again for each sign.
constexpr size_t kMaxSignsInRow = 32;

// A plan copies a name for each of its uses.
Status CheckLengths(Tokens tokens) {
  size_t signs = 0;
  uint32_t previous_end = 0;
  for (const Token& token : tokens) {
    const bool sign = token.symbol == '+' || token.symbol == '-';
    signs = !sign ? 0 : token.offset == previous_end ? signs + 1 : 1;
    previous_end = token.end();
    if (signs > kMaxSignsInRow) {
      return InvalidSql(fmt::format("There may be {} signs in a row", kMaxSignsInRow))
          .At(token.offset);
    }
    const bool name = token.kind == TokenKind::kWord || token.kind == TokenKind::kQuotedName;
    if (name && token.length > kMaxNameBytes) {
      return InvalidSql(fmt::format("A name may have {} bytes", kMaxNameBytes)).At(token.offset);
    }
  }
  return {};
}

// A year from 1900 to 2099, a month and a day, with nothing but hyphens between them.
bool IsSpeltLikeDate(std::string_view text) {
  constexpr std::pair<int, int> kRanges[] = {{1900, 2099}, {1, 12}, {1, 31}};
  const char *at = text.data(), *const end = at + text.size();
  for (const auto& [least, most] : kRanges) {
    if (at != text.data() && (at == end || *at++ != '-')) return false;
    int number = 0;
    at = std::from_chars(at, end, number).ptr;
    if (number < least || number > most) return false;
  }
  return at == end;
}

// 2025-01-01 is the number 2023, which beside a time counts as microseconds: a DELETE of the rows
// after that day would take all.
Status CheckNoBareDate(std::string_view text, Tokens tokens) {
  for (size_t i = 0; i + 4 < tokens.size(); ++i) {
    if (tokens[i + 1].symbol != '-' || tokens[i].kind != TokenKind::kNumber) continue;
    const std::string_view five =
        text.substr(tokens[i].offset, tokens[i + 4].end() - tokens[i].offset);
    if (IsSpeltLikeDate(five)) {
      return InvalidSql(
                 fmt::format("A date needs quotes: '{}'. For a subtraction, write blanks", five))
          .At(tokens[i].offset);
    }
  }
  return {};
}

}  // namespace

Status UnsupportedStatement(std::string_view statement) {
  constexpr size_t kMaxBytes = 256;
  const size_t end = CutAtCharacter(statement, kMaxBytes).size();
  return InvalidSql(fmt::format("Unsupported statement type: {}{}", statement.substr(0, end),
                                end < statement.size() ? "..." : ""),
                    Reason::kUnsupportedSyntax);
}

Result<ParsedQuery> ParseQuery(std::string_view text, Tokens tokens, Dialect dialect) {
  // Each takes up to a kilobyte of tree. Only values to insert are ever that many.
  if (tokens.size() > kMaxTokens && !TokenCursor(text, tokens).Is("INSERT")) {
    return InvalidSql(fmt::format("A statement may have {} words and signs", kMaxTokens));
  }
  KDB_RETURN_IF_ERROR(CheckLengths(tokens));
  KDB_RETURN_IF_ERROR(CheckNoBareDate(text, tokens));
  PgText prepared(dialect);
  if (Status bad = prepared.Prepare(text, tokens); !bad.ok()) return bad;
  Result<StatementVariant> body = Status(ErrorCode::kInternal, "not parsed");
  const Status ran = RunWithStackFor(prepared.depth(), [&] {
    const Status parsed = ReadParseTree(prepared, [&](const PgQuery__ParseResult& tree) {
      body = Bridge(prepared, dialect).Statement(tree);
    });
    if (!parsed.ok()) body = parsed;
  });
  if (!ran.ok()) return ran;
  if (!body.ok()) return body.status();
  return ParsedQuery{std::move(*body), prepared.max_param()};
}

Result<ExprPtr> ParseExpressionTokens(std::string_view text, Tokens tokens) {
  KDB_RETURN_IF_ERROR(CheckLengths(tokens));
  PgText prepared;
  if (Status bad = prepared.PrepareExpression(text, tokens); !bad.ok()) return bad;
  Result<ExprPtr> expression = Status(ErrorCode::kInternal, "not parsed");
  const Status ran = RunWithStackFor(prepared.depth(), [&] {
    const Status parsed = ReadParseTree(prepared, [&](const PgQuery__ParseResult& tree) {
      expression = Bridge(prepared).Expression(tree);
    });
    if (!parsed.ok()) expression = parsed;
  });
  if (!ran.ok()) return ran;
  return expression;
}

}  // namespace kalamdb::sql
