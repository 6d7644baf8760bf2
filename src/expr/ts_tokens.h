// Cuts a text into the tokens that full-text search knows, as PostgreSQL's default parser does:
// words, numbers, addresses, paths; no tags, entities and punctuation. Private to src/expr.
#pragma once

#include <functional>
#include <string_view>

#include "expr/expr.h"

namespace kalamdb::expr {

enum class TokenKind : uint8_t {
  kAsciiWord,
  kWord,   // of letters, some beyond ASCII
  kOther,  // has no stem: a number, an address, a word with digits
};

// Visits a hyphenated word or a URL first as a whole and then in parts. Charges the work to
// `frame`, and stops when `frame` fails.
void ForEachToken(std::string_view text, EvalFrame& frame,
                  const std::function<void(std::string_view, TokenKind)>& visit);

}  // namespace kalamdb::expr
