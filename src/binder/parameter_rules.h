// The rules by which the type of a parameter follows from its neighbours. They know no table and no
// query; binder/parameter_types.h applies them to a statement.
#pragma once

#include <cstddef>

#include "sql/ast.h"

namespace kalamdb::query {

inline constexpr DataType kUnknownType{};
// A written fraction such as 0.5, or arithmetic on such alone. It is a DOUBLE that leaves the
// numbers beside it exact.
inline constexpr DataType kFractionType{TypeKind::kDouble, 1};

// What a function wants as this argument, whatever the others are.
DataType TypeOfArgument(const sql::Expr& call, size_t argument);
// The first known type, or the wider of two numbers or of two instants.
DataType WiderType(const DataType& a, const DataType& b);
// The type for operands whose common type is `common`, in a place that expects `expected`.
DataType TypeInPlace(const DataType& common, const DataType& expected);

}  // namespace kalamdb::query
