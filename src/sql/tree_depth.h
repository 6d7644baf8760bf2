// An upper bound of the depth of the syntax tree that a run of tokens can become.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "sql/lexer.h"

namespace kalamdb::sql {

class TreeDepth {
 public:
  // Tokens in order; `after_dot` tells words that can only be names.
  void AddSymbol(char symbol);
  void AddOperator() { ++levels_.back().chain; }
  void AddWord(std::string_view word, bool after_dot);

  [[nodiscard]] uint32_t max_nesting() const { return max_nesting_; }
  // After the last token.
  uint32_t Finish();

 private:
  // One open parenthesis, bracket or CASE. A chain is what stands between two of comma, AND and OR.
  // Each of its operators may lie above all others, and above the deepest level within it.
  struct Level {
    bool is_case = false;
    uint32_t chain = 0;     // operators of the current chain
    uint32_t within = 0;    // depth of the deepest closed level in the current chain
    uint32_t earlier = 0;   // depth of the deepest earlier chain
    uint32_t joins = 0;     // and set operations: they lie above all chains
    uint32_t betweens = 0;  // BETWEENs that wait for their AND, which ends no chain
  };
  void Push(bool is_case);
  void Pop();
  void EndChain();

  std::vector<Level> levels_{Level{}};
  uint32_t max_nesting_ = 0;
};

}  // namespace kalamdb::sql
