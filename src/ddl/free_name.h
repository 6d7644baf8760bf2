// Names for the indexes, constraints and sequences that a statement does not name.
#pragma once

#include <string>
#include <string_view>

#include "base/characters.h"
#include "sql/names.h"

namespace kalamdb::ddl {

// `stem` and `suffix`, with the number of the attempt unless that is 0. The stem is cut so that a
// statement may give this name, as those of SHOW CREATE TABLE do.
inline std::string GeneratedName(std::string_view stem, std::string_view suffix, int attempt) {
  const std::string end = std::string(suffix) + (attempt == 0 ? "" : std::to_string(attempt));
  return std::string(CutAtCharacter(stem, sql::kMaxNameLength - end.size())) + end;
}

// The first GeneratedName for which `is_taken` is false.
template <typename IsTaken>
std::string FreeName(std::string_view stem, std::string_view suffix, const IsTaken& is_taken) {
  for (int attempt = 0;; ++attempt) {
    std::string name = GeneratedName(stem, suffix, attempt);
    if (!is_taken(name)) return name;
  }
}

}  // namespace kalamdb::ddl
