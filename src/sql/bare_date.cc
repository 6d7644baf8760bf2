#include "sql/bare_date.h"

#include <fmt/format.h>

#include <charconv>
#include <utility>

namespace kalamdb::sql {
namespace {

// A year from 1900 to 2099, a month and a day, with nothing but hyphens between them.
bool IsSpeltLikeDate(std::string_view text) {
  constexpr std::pair<int, int> kRanges[] = {{1900, 2099}, {1, 12}, {1, 31}};
  const char *at = text.data(), *const end = at + text.size();
  for (const auto& [least, most] : kRanges) {
    if (at != text.data() && (at == end || *at++ != '-')) return false;
    int number = 0;
    at = std::from_chars(at, end, number).ptr;
    if (number < least || number > most) return false;
  }
  return at == end;
}

}  // namespace

Status CheckNoBareDate(std::string_view text, Tokens tokens) {
  for (size_t i = 0; i + 4 < tokens.size(); ++i) {
    if (tokens[i + 1].symbol != '-' || tokens[i].kind != TokenKind::kNumber) continue;
    const std::string_view five =
        text.substr(tokens[i].offset, tokens[i + 4].end() - tokens[i].offset);
    if (IsSpeltLikeDate(five)) {
      return InvalidSql(
                 fmt::format("A date needs quotes: '{}'. For a subtraction, write blanks", five))
          .At(tokens[i].offset);
    }
  }
  return {};
}

}  // namespace kalamdb::sql
