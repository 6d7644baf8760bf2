// A conjunct `column = constant` of a condition. By it, a changed row finds the live queries that it
// may concern, without the evaluation of each.
#pragma once

#include <optional>
#include <string>

#include "expr/expr.h"

namespace kalamdb::expr {

struct Equality {
  size_t column;    // ordinal
  std::string key;  // EqualityKey of the constant; not empty
};
// The first one. `condition` is folded, or null.
std::optional<Equality> FindEquality(const ExprPtr& condition);
// Equal values of a column have equal keys. Empty: the value equals the constant of no Equality.
std::string EqualityKey(const Datum& value);

}  // namespace kalamdb::expr
