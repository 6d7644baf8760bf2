// The tokens of a statement (base/sql_scanner.h finds them), and the values that they stand for.
//
// Every pass before the grammar works on these tokens, so that no rewriting ever reaches into a
// string or a comment: splitting, classification, rewriting for libpg_query, KalamDB's own
// statements.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/sql_scanner.h"
#include "base/status.h"
#include "types/datum.h"

namespace kalamdb::sql {

// For names of every kind. Tools make those of constraints from several tables and columns.
inline constexpr size_t kMaxNameBytes = 512;

using TokenKind = SqlTokenKind;
using Token = SqlToken;
using Tokens = std::span<const Token>;

// Appends the tokens of `text`, without a kEnd. Comments (also nested ones) and blanks leave
// nothing. Errors: kBatchParse for an unterminated quote or block comment; the tokens before it are
// appended.
Status Lex(std::string_view text, std::vector<Token>* out);

// kInvalidSql when the text is longer than kMaxSqlBytes, holds a NUL byte or is not valid UTF-8.
Status CheckSqlText(std::string_view text);

// The n of a kParam token $n; 0: there is no such parameter.
uint16_t ParameterNumber(std::string_view token);

// What a kString token means: quotes, doubled quotes and backslash escapes taken off.
// False for the forms that own statements do not take (U&'...').
bool StringValue(std::string_view token, std::string* out);
// The bytes of X'0aff'; false when it is no even number of hex digits, or B'...'.
bool HexValue(std::string_view token, std::string* out);
// The digits of a kNumber, a sign allowed before them: a BIGINT, or else a DOUBLE. Nothing: it is
// too large for that.
std::optional<Datum> NumberValue(const std::string& digits);
// The name inside a kQuotedName or kWord token, its case kept.
std::string NameValue(std::string_view token);

// ASCII only, as PostgreSQL folds names in UTF-8 databases.
std::string FoldCase(std::string_view name);
// `upper` must be upper case.
bool IsWord(std::string_view word, std::string_view upper);
// Whether the word stands for a value when it has no quotes: NULL, CURRENT_USER and the like.
bool IsValueKeyword(std::string_view word);

// Position of a byte in a text for messages: lines and characters count from 1.
struct TextPosition {
  int line = 1;
  int column = 1;
};
TextPosition PositionOf(std::string_view text, size_t offset);

}  // namespace kalamdb::sql
