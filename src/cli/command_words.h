// What the parsers of backslash commands share.
#pragma once

#include <string_view>
#include <vector>

#include "client/text.h"

namespace kalamdb::cli {

// Removes the first word from `rest` and returns it.
inline std::string_view TakeWord(std::string_view* rest) {
  *rest = Trim(*rest);
  const std::string_view word = rest->substr(0, rest->find_first_of(" \t\r\n"));
  *rest = Trim(rest->substr(word.size()));
  return word;
}

inline std::vector<std::string_view> SplitWords(std::string_view text) {
  std::vector<std::string_view> words;
  while (!Trim(text).empty()) words.push_back(TakeWord(&text));
  return words;
}

}  // namespace kalamdb::cli
