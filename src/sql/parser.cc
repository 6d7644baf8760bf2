// The entry points: text in, statements out. Exceptions of memory allocation end here.
#include "sql/parser.h"

#include <exception>

#include "base/exception_status.h"
#include "sql/classify.h"
#include "sql/execute_as.h"
#include "sql/lexer.h"
#include "sql/names.h"
#include "sql/parser_allowance.h"
#include "sql/plain_insert.h"
#include "sql/query_parser.h"
#include "sql/token_cursor.h"

namespace kalamdb::sql {

namespace {

// Claims what the tree and the plan will take, beyond `covered` bytes that count elsewhere.
Status RequireMemory(uint64_t bytes, uint64_t covered, MemoryClaim* memory) {
  return memory == nullptr || bytes <= covered ? Status() : memory->Require(bytes - covered);
}
// Measured with long lists of values in a plain INSERT. The grammar takes 340 to 420: kBytesPerToken.
constexpr uint64_t kBytesPerPlainToken = 180;

// An array in the text of `x = ANY('{1,2}')` is one token, but each element becomes an expression.
// A statement may have as many as one array may; this counts those beyond.
size_t ArrayElementsToClaim(std::string_view text, Tokens tokens) {
  constexpr size_t kFreeElements = 32 << 10;
  size_t elements = 0;
  int depth = 0;  // within the parentheses of ANY or ALL
  for (size_t i = 2; i + 1 < tokens.size(); ++i) {
    const auto is = [&](size_t at, std::string_view word) {
      return IsWord(tokens[at].In(text), word);
    };
    if (depth > 0) {
      depth += (tokens[i].symbol == '(') - (tokens[i].symbol == ')');
      if (tokens[i].kind == TokenKind::kString)
        elements += std::ranges::count(tokens[i].In(text), ',');
    } else if (tokens[i].symbol == '(' && !is(i + 1, "SELECT")) {
      depth = is(i - 1, "ANY") || is(i - 1, "ALL") || is(i - 1, "SOME");
    }
  }
  return elements - std::min(elements, kFreeElements);
}

// The tokens of one statement, its closing semicolons taken off.
Status LexStatement(std::string_view text, std::vector<Token>* tokens) {
  if (Status bad = CheckSqlText(text); !bad.ok()) return bad;
  if (Status bad = Lex(text, tokens); !bad.ok()) return bad;
  while (!tokens->empty() && tokens->back().symbol == ';') tokens->pop_back();
  return Status::Ok();
}

Result<Statement> Parse(std::string_view text, Dialect dialect, MemoryClaim* memory,
                        const HeadingCheck& check) {
  std::vector<Token> tokens;
  if (Status bad = LexStatement(text, &tokens); !bad.ok()) {
    if (bad.code() == ErrorCode::kBatchParse && IsOpenExecuteAs(text, tokens)) {
      return Status(ErrorCode::kInvalidInput, "EXECUTE AS USER username quote was not closed");
    }
    return bad;
  }
  Result<std::optional<ExecuteAs>> wrapper = ParseExecuteAs(text, tokens);
  if (!wrapper.ok()) return wrapper.status();
  Tokens inner = tokens;
  Statement statement;
  if (wrapper->has_value()) {
    inner = (*wrapper)->inner;
    statement.execute_as = std::move((*wrapper)->target);
    statement.max_param = statement.execute_as->parameter;
  }
  KDB_RETURN_IF_ERROR(
      RequireMemory(inner.size() * kBytesPerPlainToken, text.size() * kParsedSizeFactor, memory));
  if (std::optional<Insert> insert = ParsePlainInsert(text, inner)) {
    statement.body = std::move(*insert);
  } else {
    KDB_RETURN_IF_ERROR(RequireMemory(
        (inner.size() + ArrayElementsToClaim(text, inner)) * kBytesPerToken, 0, memory));
    KDB_ASSIGN_OR_RETURN(ClassifiedStatement parsed,
                         ClassifyAndParse(text, inner, dialect, wrapper->has_value(), check));
    statement.body = std::move(parsed.body);
    statement.max_param = std::max(statement.max_param, parsed.max_param);
  }
  statement.text = text.substr(tokens.front().offset, tokens.back().end() - tokens.front().offset);
  return statement;
}

}  // namespace

Status TakesNoParameters() {
  return {ErrorCode::kParameterBinding, "Parameters not supported for DDL and admin statements"};
}

Result<Statement> ParseStatement(std::string_view text, Dialect dialect, MemoryClaim* memory,
                                 const HeadingCheck& check) {
  try {
    return Parse(text, dialect, memory, check);
  } catch (const std::exception& e) {
    return StatusOf(e);
  }
}

Result<SelectPtr> ParseSubscription(std::string_view text, MemoryClaim* memory) {
  try {
    std::vector<Token> tokens;
    if (Status bad = LexStatement(text, &tokens); !bad.ok()) {
      if (bad.code() == ErrorCode::kBatchParse) return InvalidSql("Unterminated quote or comment");
      return bad;
    }
    KDB_RETURN_IF_ERROR(RequireMemory(
        (tokens.size() + ArrayElementsToClaim(text, tokens)) * kBytesPerToken, 0, memory));
    TableName name;
    return ParseSubscriptionQuery(text, tokens, &name);
  } catch (const std::exception& e) {
    return StatusOf(e);
  }
}

Result<ExprPtr> ParseExpression(std::string_view text) {
  try {
    std::vector<Token> tokens;
    if (Status bad = CheckSqlText(text); !bad.ok()) return bad;
    if (Status bad = Lex(text, &tokens); !bad.ok()) return InvalidSql(std::string(bad.message()));
    return ParseExpressionTokens(text, tokens);
  } catch (const std::exception& e) {
    return StatusOf(e);
  }
}

Result<TableName> ParseTableName(std::string_view text, std::string_view ns) {
  std::vector<Token> tokens;
  if (text.size() <= 4 * kMaxNameLength && Lex(text, &tokens).ok()) {
    TokenCursor cursor(text, tokens);
    Result<TableName> name = cursor.Table();
    if (name.ok() && name->schema.empty()) name->schema = ns;
    if (name.ok() && cursor.AtEnd()) return name;
  }
  return InvalidSql("invalid name syntax");
}

}  // namespace kalamdb::sql
