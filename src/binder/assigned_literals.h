// A literal with a fraction is a DOUBLE, which holds 15 digits. If a longer one becomes the value
// of a DECIMAL or BIGINT column, these functions put an exact cast around it, and around the
// literals that it shares a type with. Operands of multiplications, divisions and most functions
// stay as they are.
#pragma once

#include <cstddef>

#include "sql/ast.h"

namespace kalamdb::query {

inline bool HoldsMoreDigitsThanDouble(const DataType& column) {
  return column.kind == TypeKind::kDecimal || column.kind == TypeKind::kBigInt;
}

// `value` is assigned to a column of type `column`. Does nothing for other types than those.
void CastAssignedLiterals(sql::Expr* value, const DataType& column);
// The same for the output of `select` with the index `output`.
void CastAssignedLiterals(sql::Select* select, size_t output, const DataType& column);

}  // namespace kalamdb::query
