// From the notations of SQL to the one that PCRE2 reads. Private to src/expr.
#pragma once

#include <string>
#include <string_view>

#include "base/status.h"

namespace kalamdb::expr {

// "invalid regular expression: ...".
Status BadRegex(std::string_view why);
struct RegexSyntax {
  std::string translated;
  bool ignore_case = false;
  size_t ranged = 0;      // at least as many as the characters in all ranges of brackets
  bool shortest = false;  // prefer the shortest of the matches that begin at one place
};
// PostgreSQL's own notation. `ignore_case` is changed when the pattern asks for it.
Status TranslateAdvanced(std::string_view pattern, RegexSyntax* out);
// SQL's: % and _, alternation, repetition and brackets; matches the whole text.
Status TranslateSimilar(std::string_view pattern, std::string_view escape, RegexSyntax* out);

}  // namespace kalamdb::expr
