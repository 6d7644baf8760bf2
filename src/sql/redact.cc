// Copies a statement token by token, so a key word in a string or a comment means nothing.
#include "sql/redact.h"

#include "sql/lexer.h"

namespace kalamdb::sql {

namespace {

bool IntroducesSecret(std::string_view word) {
  for (const std::string_view key :
       {"PASSWORD", "IDENTIFIED", "OAUTH", "REPLACE", "CREDENTIALS", "CONFIG"}) {
    if (IsWord(word, key)) return true;
  }
  return false;
}

// What may stand between the key word and its value.
bool MayPrecedeSecret(const Token& token, std::string_view text) {
  return token.is_blank_or_comment() || IsWord(text, "BY") ||
         text.find_first_not_of("=\v") == std::string_view::npos;
}

}  // namespace

std::string RedactSecrets(std::string_view sql) {
  std::string out;
  bool secret_follows = false;
  for (SqlScanner scanner(sql); !scanner.AtEnd();) {
    const Token token = scanner.Next();
    const std::string_view text = token.In(sql);
    if (secret_follows && (token.is_quoted() || token.symbol == '$')) {
      out += text.substr(0, text.find_first_of("'\"`$"));  // the E of E'...'
      out += "'[REDACTED]'";
      // A lone $ begins a mistyped value, and nobody knows where that ends.
      if (token.symbol == '$') break;
      continue;  // the next string may continue this one
    }
    out += text;
    secret_follows = IntroducesSecret(text) || (secret_follows && MayPrecedeSecret(token, text));
  }
  return out;
}

}  // namespace kalamdb::sql
