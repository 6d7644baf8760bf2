// Lists of words as one text with blanks. Unlike arrays of texts they need no relocation, and so no
// memory while nobody reads them.
#pragma once

#include <algorithm>
#include <string_view>
#include <vector>

#include "base/take_word.h"
#include "sql/ast.h"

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

// Whether it calls one of these functions, with at least one argument.
inline bool IsCall(const sql::Expr& e, std::string_view names) {
  return e.kind == sql::ExprKind::kCall && !e.args.empty() && IsAmong(e.name, names);
}

}  // namespace kalamdb::postgres
