// Lists of words as one text with blanks. Unlike arrays of texts they need no relocation, and so no
// memory while nobody reads them.
#pragma once

#include <algorithm>
#include <string_view>
#include <vector>

#include "base/take_word.h"

namespace kalamdb::postgres {

inline std::vector<std::string_view> WordsOf(std::string_view list, char separator = ' ') {
  std::vector<std::string_view> words;
  while (!list.empty()) words.push_back(TakeWord(&list, separator));
  return words;
}

inline bool IsAmong(std::string_view word, std::string_view list) {
  while (!list.empty()) {
    if (TakeWord(&list) == word) return true;
  }
  return false;
}

}  // namespace kalamdb::postgres
