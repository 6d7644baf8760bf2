#include "sql/tree_depth.h"

#include <algorithm>

namespace kalamdb::sql {

void TreeDepth::Push(bool is_case) {
  levels_.push_back({is_case});
  max_nesting_ = std::max(max_nesting_, static_cast<uint32_t>(levels_.size() - 1));
}

void TreeDepth::EndChain() {
  Level& level = levels_.back();
  level.earlier = std::max(level.earlier, level.chain + level.within);
  level.chain = level.within = 0;
}

void TreeDepth::Pop() {
  if (levels_.size() == 1) return;  // unbalanced: the grammar will say so
  EndChain();
  const Level closed = levels_.back();
  levels_.pop_back();
  Level& outer = levels_.back();
  outer.within = std::max(outer.within, 1 + closed.joins + closed.earlier);
  // CASE and END may have been labels of columns.
  if (closed.is_case) outer.joins += closed.joins;
}

uint32_t TreeDepth::Finish() {
  while (levels_.size() > 1) Pop();
  EndChain();
  return levels_.back().joins + levels_.back().earlier;
}

void TreeDepth::AddSymbol(char symbol) {
  switch (symbol) {
    case '[':
      AddOperator();  // a subscript
      [[fallthrough]];
    case '(':
      Push(false);
      break;
    case ')':
    case ']':
      while (levels_.back().is_case) Pop();
      Pop();
      break;
    case ',':
      EndChain();
      break;
    case '.':
    case ';':
    case ':':
      break;
    default:
      AddOperator();
  }
}

void TreeDepth::AddWord(std::string_view word, bool after_dot) {
  if (after_dot) return;
  switch (word.size()) {
    case 2:
      if (IsWord(word, "OR")) return EndChain();
      if (IsWord(word, "IS") || IsWord(word, "IN") || IsWord(word, "AT")) return AddOperator();
      return;
    case 3:
      if (IsWord(word, "AND")) {
        if (levels_.back().betweens == 0) return EndChain();
        --levels_.back().betweens;
      }
      if (IsWord(word, "NOT")) return AddOperator();
      if (IsWord(word, "END") && levels_.back().is_case) return Pop();
      return;
    case 4:
      if (IsWord(word, "CASE")) return Push(true);
      if (IsWord(word, "LIKE")) return AddOperator();
      break;
    case 5:
      if (IsWord(word, "ILIKE")) return AddOperator();
      if (!IsWord(word, "UNION")) return;
      break;
    case 6:
      if (IsWord(word, "ISNULL")) return AddOperator();
      if (!IsWord(word, "EXCEPT")) return;
      break;
    case 7:
      if (IsWord(word, "BETWEEN")) {
        ++levels_.back().betweens;
        return AddOperator();
      }
      if (IsWord(word, "COLLATE") || IsWord(word, "SIMILAR") || IsWord(word, "NOTNULL")) {
        AddOperator();
      }
      return;
    case 8:
      if (IsWord(word, "OPERATOR") || IsWord(word, "OVERLAPS")) AddOperator();
      return;
    case 9:
      if (!IsWord(word, "INTERSECT")) return;
      break;
    default:
      return;
  }
  if (word.size() == 4 && !IsWord(word, "JOIN")) return;
  ++levels_.back().joins;
}

}  // namespace kalamdb::sql
