#include "sql/parameters.h"

#include <charconv>
#include <vector>

namespace kalamdb::sql {

std::optional<size_t> ParameterIndex(std::string_view token) {
  uint32_t number = 0;
  const char* const end = token.data() + token.size();
  const auto [stop, error] = std::from_chars(token.data() + 1, end, number);
  if (error != std::errc() || stop != end || number == 0) return std::nullopt;
  return number - 1;
}

std::string ReplaceParameters(
    std::string_view text,
    const std::function<std::optional<std::string>(size_t index)>& replacement) {
  std::vector<Token> tokens;
  std::string out;
  size_t copied = 0;
  if (!Lex(text, &tokens).ok()) return std::string(text);
  for (const Token& token : tokens) {
    if (token.kind != TokenKind::kParam) continue;
    const std::optional<size_t> index = ParameterIndex(token.In(text));
    const std::optional<std::string> by = index ? replacement(*index) : std::nullopt;
    if (!by) continue;
    out.append(text.substr(copied, token.offset - copied)).append(*by);
    copied = token.end();
  }
  return out.append(text.substr(copied));
}

}  // namespace kalamdb::sql
