#include "sql/query_parser.h"

#include <fmt/format.h>

#include <utility>

#include "base/characters.h"
#include "sql/bare_date.h"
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

// The tokens that belong to no row of a VALUES list. A query within such a row counts again.
size_t CountBesideValues(TokenCursor cursor) {
  enum class Place : uint8_t { kElsewhere, kBetweenRows, kInRow };
  std::vector<Place> places = {Place::kElsewhere};  // one for each open parenthesis
  size_t count = 0;
  for (; !cursor.AtEnd(); cursor.Skip()) {
    Place& place = places.back();
    if (cursor.IsSymbol('(')) {
      const bool is_counted = place == Place::kElsewhere || cursor.Is("WITH", 1);
      places.push_back(is_counted ? Place::kElsewhere : Place::kInRow);
    } else if (cursor.IsSymbol(')')) {
      if (places.size() > 1) places.pop_back();
    } else if (cursor.Is("VALUES") && cursor.IsSymbol('(', 1)) {
      place = Place::kBetweenRows;
    } else if (place == Place::kBetweenRows ? !cursor.IsSymbol(',')
                                            : cursor.Is("SELECT") || cursor.Is("ORDER")) {
      place = Place::kElsewhere;
    }
    count += places.back() == Place::kElsewhere;
  }
  return count;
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
  if (const TokenCursor all(text, tokens);
      tokens.size() > kMaxTokens && (!all.Is("INSERT") || CountBesideValues(all) > kMaxTokens)) {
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
