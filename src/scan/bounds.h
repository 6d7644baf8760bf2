// The values that conditions allow for one column or index expression, as keys can express them.
#pragma once

#include <string_view>

#include "scan/scan.h"

namespace kalamdb::query {

// The operand of a cast that loses nothing; null: `e` is something else.
const expr::Expr* UnderCast(const expr::Expr& e);
// `e` as a key or bound of the column; null if it cannot be one.
expr::ExprPtr AsKey(const DataType& column, const expr::ExprPtr& e);

// The bounds may allow more values than the conditions do.
struct Bounds {
  size_t ordinal;       // index expressions are numbered after the columns
  expr::ExprPtr equal;  // its only value; null: there may be others
  expr::ExprPtr lower, upper;
  bool lower_inclusive = true, upper_inclusive = true;
  bool is_null = false;  // IS NULL

  // `op` is =, <, <=, > or >=, with the column on its left. `value` comes from AsKey.
  void Add(std::string_view op, const expr::ExprPtr& value);
  // For a column of text. `prefix` is UTF-8, and not empty.
  void AddPrefix(std::string_view prefix);
  [[nodiscard]] bool bounded() const { return lower != nullptr || upper != nullptr; }
  void SetRange(AccessPath* path) const;
};

// The key at which a range with this bound, which is not NULL, begins or ends. `seq`: it bounds _seq.
// Nothing: no key has that value. That side of the range stays open, and the predicate decides.
std::optional<std::string> KeyOfBound(std::string prefix, const Datum& value, bool seq);

}  // namespace kalamdb::query
