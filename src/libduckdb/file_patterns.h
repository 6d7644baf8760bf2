// DuckDB takes the path of every file that it reads as a pattern, in which *, ? and [ match other
// names. No option turns that off.
#pragma once

#include <string>
#include <string_view>

namespace kalamdb::analytics {

// The pattern that matches this path and no other.
inline std::string PatternOfPath(std::string_view path) {
  // DuckDB also splits a pattern at a backslash, and nothing escapes that. It then finds no such
  // directory, and opens the text as it stands.
  if (path.contains('\\')) return std::string(path);
  std::string pattern;
  for (const char c : path) {
    const bool special = c == '*' || c == '?' || c == '[';
    if (special) pattern += '[';
    pattern += c;
    if (special) pattern += ']';
  }
  return pattern;
}

}  // namespace kalamdb::analytics
