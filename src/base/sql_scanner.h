// The one lexer of SQL: PostgreSQL's lexical rules, and back-quoted names beside them. The server's
// parser, its redaction of secrets, the client library and the shell all read SQL through it, so
// they agree on where a string, a comment or a statement ends.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

namespace kalamdb {

enum class SqlTokenKind : uint8_t {
  kWord,        // unquoted identifier or keyword
  kQuotedName,  // "x", U&"x" or `x`
  kString,      // 'x', E'x', N'x', U&'x', $tag$x$tag$
  kBits,        // X'1f', B'01'
  kNumber,
  kParam,     // $1
  kOperator,  // operators and punctuation
  kBlank,
  kComment,  // -- up to the end of its line, or /* */, which nests
  kEnd,      // the scanner never gives it: parsers put it behind the last token
};

struct SqlToken {
  SqlTokenKind kind = SqlTokenKind::kEnd;
  char symbol = 0;  // the character of a kOperator that is one byte long
  uint32_t offset = 0;
  uint32_t length = 0;
  [[nodiscard]] uint32_t end() const { return offset + length; }
  [[nodiscard]] std::string_view In(std::string_view text) const {
    return text.substr(offset, length);
  }
  [[nodiscard]] bool is_blank_or_comment() const {
    return kind == SqlTokenKind::kBlank || kind == SqlTokenKind::kComment;
  }
  [[nodiscard]] bool is_quoted() const {
    return kind == SqlTokenKind::kQuotedName || kind == SqlTokenKind::kString ||
           kind == SqlTokenKind::kBits;
  }
};

// Takes any bytes, fewer than 4 GiB. Every byte belongs to one token. A quote or a block comment
// that is not closed lasts to the end of the text.
class SqlScanner {
 public:
  explicit SqlScanner(std::string_view text)
      : begin_(text.data()), p_(begin_), end_(begin_ + text.size()), signs_end_(begin_) {}
  [[nodiscard]] bool AtEnd() const { return p_ >= end_; }
  // Whether the last token is a quote or a block comment that is not closed.
  [[nodiscard]] bool open() const { return open_; }
  // Requires !AtEnd().
  SqlToken Next();
  // Appends all tokens that are left, without blanks and closed comments.
  void AppendRest(std::vector<SqlToken>* out);

 private:
  [[nodiscard]] char Peek(std::ptrdiff_t i) const { return i < end_ - p_ ? p_[i] : '\0'; }
  [[nodiscard]] bool AtComment() const;
  // Each of these functions consumes one token.
  SqlTokenKind Advance();
  SqlTokenKind Comment();
  SqlTokenKind Word();
  SqlTokenKind Number();
  SqlTokenKind Operator();
  SqlTokenKind Quoted(bool escapes, SqlTokenKind kind);
  SqlTokenKind Dollar();
  SqlTokenKind Unclosed(SqlTokenKind kind);
  void FindContinuation();

  const char* begin_;
  const char* p_;
  const char* end_;
  const char* signs_end_;               // up to here every byte is a + or - that stands alone
  const char* continuation_ = nullptr;  // a string that begins here continues an E'...'
  bool open_ = false;
};

// Whether two strings are one, if only these blanks and comments stand between them.
inline bool JoinsStrings(std::string_view gap) {
  return gap.find_first_of("\n\r") != std::string_view::npos;
}

// Whether a name behind this token of `text` is that of a table, so that `file (a)` is no call.
bool PrecedesTableName(std::string_view text, const SqlToken& token);

}  // namespace kalamdb
