// Splits a text at a separator, one word at a time.
#pragma once

#include <algorithm>
#include <string_view>

namespace kalamdb {

// Takes the first word off `list`.
inline std::string_view TakeWord(std::string_view* list, char separator = ' ') {
  const std::string_view word = list->substr(0, list->find(separator));
  list->remove_prefix(std::min(word.size() + 1, list->size()));
  return word;
}

}  // namespace kalamdb
