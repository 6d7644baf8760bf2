// Names for indexes and constraints that a statement does not name.
#pragma once

#include <string>

namespace kalamdb::ddl {

// The first of `stem`, `stem`1, `stem`2 ... for which `is_taken` is false.
template <typename IsTaken>
std::string FreeName(const std::string& stem, const IsTaken& is_taken) {
  std::string name = stem;
  for (int i = 1; is_taken(name); ++i) name = stem + std::to_string(i);
  return name;
}

}  // namespace kalamdb::ddl
