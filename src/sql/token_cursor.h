// Walks the tokens of one of KalamDB's own statements: what its recursive-descent parsers share.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "sql/lexer.h"
#include "sql/statement.h"

namespace kalamdb::sql {

// Items of a list that this room's hand-written parser reads, so that code may compare each with
// each. It leaves room for the columns of the widest table and its constraints.
inline constexpr size_t kMaxListItems = 2000;

class TokenCursor {
 public:
  // Both must outlive the cursor.
  TokenCursor(std::string_view text, Tokens tokens, Dialect dialect = Dialect::kKalam)
      : text_(text), tokens_(tokens), dialect_(dialect) {}

  [[nodiscard]] Dialect dialect() const { return dialect_; }
  [[nodiscard]] bool AtEnd() const { return at_ >= tokens_.size(); }
  // The token `ahead` of the next one; kEnd behind the last.
  [[nodiscard]] const Token& Peek(size_t ahead = 0) const;
  [[nodiscard]] std::string_view Text(const Token& token) const { return token.In(text_); }
  void Skip(size_t n = 1) { at_ = std::min(at_ + n, tokens_.size()); }
  [[nodiscard]] size_t position() const { return at_; }
  void Rewind(size_t position) { at_ = position; }

  // Keywords: unquoted words, any case; `upper` is upper case.
  [[nodiscard]] bool Is(std::string_view upper, size_t ahead = 0) const;
  [[nodiscard]] bool IsSymbol(char symbol, size_t ahead = 0) const {
    return Peek(ahead).symbol == symbol;
  }
  bool Accept(std::string_view upper);
  bool AcceptSymbol(char symbol);
  // Several keywords in a row, all or nothing.
  bool AcceptAll(std::initializer_list<std::string_view> uppers);

  // IF [NOT] EXISTS: false when absent; an IF without the rest is an error.
  Result<bool> AcceptIfExists();
  Result<bool> AcceptIfNotExists();

  // A name, quoted or not, folded. `what` names it in the error.
  Result<std::string> Name(std::string_view what);
  // [namespace.]table. Errors: `Invalid table reference '...'. Expected 'table' or
  // 'namespace.table'`.
  Result<TableName> Table();
  // [ONLY] [namespace.]table. No table inherits from another, so that ONLY changes nothing.
  Result<TableName> OnlyTable();
  // [namespace.]table.column; gives the column.
  Result<std::string> ColumnOf(TableName* table);
  // [CASCADE | RESTRICT]; gives whether it is CASCADE.
  bool AcceptCascade();
  // The operator `::`.
  bool AcceptCast();
  // The end of DROP TYPE, VIEW and INDEX: [IF EXISTS] [namespace.]name [CASCADE | RESTRICT].
  // Returns whether IF EXISTS was given. Without `cascade`, CASCADE acts like RESTRICT: the handler
  // refuses to drop an object that is still needed.
  Result<bool> RestOfDrop(TableName* name, bool* cascade = nullptr);
  // A quoted string or name, or the run of characters up to the next blank or bracket, its case
  // kept: user ids, e-mail addresses, job ids. Nothing when there is none.
  std::optional<std::string> BareOrQuoted();
  // The same where any text would be accepted, such as a user id; empty when there is none. A bare
  // placeholder or a keyword such as NULL is an error, because its sender means a value.
  Result<std::string> VerbatimName();
  // A string literal.
  std::optional<std::string> String();
  // A whole number without sign.
  std::optional<uint64_t> Unsigned();

  // item [, item ...]. `item()` reads one and returns a Status.
  template <typename Item>
  Status List(const Item& item) {
    for (size_t items = 0; items < kMaxListItems; ++items) {
      KDB_RETURN_IF_ERROR(item());
      if (!AcceptSymbol(',')) return {};
    }
    return ListTooLong();
  }
  // The same up to a `)`, which stays. This list may be empty, or end with a comma.
  template <typename Item>
  Status LooseList(const Item& item) {
    return List([&] { return IsSymbol(')') ? Status() : item(); });
  }

  // Skips a parenthesised run, the cursor standing on its `(`. False when it does not close.
  bool SkipParentheses();
  // The text from the next token to the end of the statement.
  [[nodiscard]] std::string_view Rest() const;
  // The text between two positions.
  [[nodiscard]] std::string_view Between(size_t from, size_t to) const;
  // The same for an expression or query that is stored. It is read in Dialect::kKalam later, so
  // PostgreSQL's FLOAT becomes FLOAT8 where it has 64 bits. A bare USER is a name in one dialect
  // and CURRENT_USER in the other. The name is quoted. PostgreSQL's is refused, because a wrong
  // guess at what was meant could make a policy true for all rows.
  Result<std::string> StoredBetween(size_t from, size_t to, bool begins_with_type = false) const;
  Result<std::string> StoredRest(bool begins_with_type = false) const {
    return StoredBetween(at_, tokens_.size(), begins_with_type);
  }

  // Where the next token stands.
  [[nodiscard]] TextPosition Where() const { return PositionOf(text_, Peek().offset); }

  // `sql parser error: Expected: <what>, found: <token> at Line: l, Column: c`.
  [[nodiscard]] Status Expected(std::string_view what) const;
  // OK when nothing is left.
  [[nodiscard]] Status ExpectEnd() const;
  Status ExpectSymbol(char symbol);
  Status Expect(std::string_view upper);

 private:
  [[nodiscard]] Status ListTooLong() const;

  std::string_view text_;
  Tokens tokens_;
  Dialect dialect_;
  size_t at_ = 0;
};

// The clauses or options of one statement that were read so far. Of two that contradict each other,
// neither may win silently.
class SeenClauses {
 public:
  // Fails if `clause` came before.
  Status Add(std::string_view clause);
  // The same for the clause that begins with the next word.
  Status AddNext(const TokenCursor& cursor) { return Add(FoldCase(cursor.Text(cursor.Peek()))); }

 private:
  std::vector<std::string> seen_;
};

}  // namespace kalamdb::sql
