#include "postgres/statement.h"

#include <fmt/format.h>

#include <charconv>

#include "base/ascii.h"
#include "base/characters.h"
#include "postgres/errors.h"
#include "postgres/words.h"
#include "sql/parser.h"
#include "sql/token_cursor.h"
#include "types/pg_types.h"

namespace kalamdb::postgres {

namespace {

constexpr size_t kMostStatements = 20'000;  // of one message
constexpr size_t kTagWithinTokens = 8;

}  // namespace

bool Statement::joins_blocks() const {
  std::string_view object = tag;
  const std::string_view verb = TakeWord(&object);
  return own != nullptr ||
         IsAmong(verb,
                 "SELECT INSERT UPDATE DELETE EXECUTE SHOW DESC DESCRIBE EXPLAIN COMMENT CONSUME "
                 "ACK SUBSCRIBE") ||
         (IsAmong(object, "TABLE INDEX VIEW TYPE DOMAIN SEQUENCE SCHEMA NAMESPACE") &&
          tag != "ALTER NAMESPACE");
}

bool Statement::repairs_block() const {
  const auto* savepoint = std::get_if<Savepoint>(own.get());
  return sql.empty() || std::get_if<EndOfBlock>(own.get()) != nullptr ||
         (savepoint != nullptr && savepoint->action == Savepoint::Action::kRollBack);
}

size_t Statement::memory_bytes() const {
  // Each few characters of the session's own statements may have become a string.
  constexpr size_t kParsedFactor = 24;
  return sizeof *this + sql.size() +
         (own == nullptr
              ? 0
              : sizeof *own + kParsedFactor * std::min<size_t>(sql.size(), 1024) + sql.size());
}

Result<std::vector<Statement>> ReadStatements(std::string_view text) {
  const Result<std::vector<std::string_view>> texts = sql::SplitBatch(text);
  if (texts.code() == ErrorCode::kEmptySql) return std::vector<Statement>(1);
  KDB_RETURN_IF_ERROR(texts.status());
  if (texts->size() > kMostStatements)
    return LimitExceeded(fmt::format("a message may have {} statements", kMostStatements));
  std::vector<Statement> statements;
  statements.reserve(texts->size());
  const char* counted = text.data();
  size_t before = 0;
  for (const std::string_view sql : *texts) {
    before += CountCharacters({std::exchange(counted, sql.data()), sql.data()});
    Statement& statement =
        statements.emplace_back(Statement{std::string(sql), TagOfStatement(sql), before});
    KDB_ASSIGN_OR_RETURN(statement.own, ParseSessionStatement(sql, statement.tag));
  }
  return statements;
}

// The statement begins right behind the parentheses of a WITH query.
static std::string TagBehindWith(std::string_view text) {
  int depth = 0;
  bool closed = false;
  for (SqlScanner scanner(text); !scanner.AtEnd();) {
    const SqlToken token = scanner.Next();
    if (token.is_blank_or_comment()) continue;
    if (closed && token.kind == SqlTokenKind::kWord) {
      std::string verb = AsciiUpper(token.In(text));
      if (IsAmong(verb, "SELECT INSERT UPDATE DELETE")) return verb;
    }
    depth += (token.symbol == '(') - (token.symbol == ')');
    closed = depth == 0 && token.symbol == ')';
  }
  return "SELECT";
}

std::string TagOfStatement(std::string_view text) {
  std::vector<sql::Token> tokens;
  for (SqlScanner scanner(text); !scanner.AtEnd() && tokens.size() < kTagWithinTokens;) {
    if (const SqlToken token = scanner.Next(); !token.is_blank_or_comment())
      tokens.push_back(token);
  }
  const sql::TokenCursor cursor(text, tokens);
  const auto word = [&](size_t i) { return AsciiUpper(cursor.Text(cursor.Peek(i))); };
  std::string verb = word(0);
  if (verb == "WITH") return TagBehindWith(text);
  if (IsAmong(verb, "VALUES TABLE (")) return "SELECT";
  if (verb == "TRUNCATE") return "TRUNCATE TABLE";
  if (!IsAmong(verb, "CREATE ALTER DROP")) return verb;
  size_t i = 1;
  while (IsAmong(word(i), "OR REPLACE UNIQUE") || (i == 1 && cursor.Is("TABLE", 2))) ++i;
  return verb + " " + word(i);
}

std::string TagOfRows(std::string_view tag, uint64_t rows) {
  return fmt::format("{} {}",
                     tag == "INSERT"                             ? "INSERT 0"
                     : IsAmong(tag, "SELECT UPDATE DELETE COPY") ? tag
                                                                 : "SELECT",
                     rows);
}

namespace {

std::vector<bool> ComparedParameters(sql::TokenCursor cursor, size_t count) {
  std::vector<bool> compared;
  for (; count >= 2 && !cursor.AtEnd(); cursor.Skip()) {
    const auto is_param = [&](size_t i) { return cursor.Peek(i).kind == sql::TokenKind::kParam; };
    const auto word = [&](size_t i) { return AsciiUpper(cursor.Text(cursor.Peek(i))); };
    if (!is_param(1) || !is_param(3) || !IsAmong(word(2), "< <= > >= BETWEEN")) continue;
    // Neither of them may be the operand of something else, as in x + $1 < $2.
    if (!IsAmong(word(0), "( , SELECT WHERE HAVING ON WHEN AND OR NOT") ||
        IsAmong(word(4), "+ - * / % ^ || :: [ -> ->> AT")) {
      continue;
    }
    compared.resize(count);
    for (const size_t i : {1, 3, 5}) {
      if (i == 5 && !(cursor.Is("BETWEEN", 2) && is_param(5))) break;
      const size_t number = sql::ParameterNumber(cursor.Text(cursor.Peek(i)));
      if (number >= 1 && number <= count) compared[number - 1] = true;
    }
  }
  return compared;
}

}  // namespace

void CompleteParameterTypes(std::string_view text, std::vector<int32_t>* types,
                            std::vector<bool>* compared) {
  std::ranges::replace(*types, kUnknownOid, 0);
  std::vector<sql::Token> tokens;
  if (!text.contains('$') || !sql::Lex(text, &tokens).ok()) return;
  sql::TokenCursor cursor(text, tokens);
  if (cursor.Is("PREPARE")) return;  // they are those of the statement within
  for (; !cursor.AtEnd(); cursor.Skip()) {
    if (cursor.Peek().kind != sql::TokenKind::kParam) continue;
    const uint16_t number = sql::ParameterNumber(cursor.Text(cursor.Peek()));
    // A text cannot name all parameters up to a higher one; the engine refuses it.
    if (number == 0 || number > text.size()) continue;
    if (types->size() < number) types->resize(number);
    int32_t& type = (*types)[number - 1U];
    if (type == 0 && cursor.Text(cursor.Peek(1)) == "::" && cursor.Is("OID", 2)) {
      type = cursor.IsSymbol('[', 3) ? kOidArrayOid : kOidOid;
    }
  }
  if (compared != nullptr) *compared = ComparedParameters({text, tokens}, types->size());
}

}  // namespace kalamdb::postgres
