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
// Whether the arguments and the result of a call all have one type.
bool HasTypeOfArguments(const sql::Expr& call);
// These give kUnknownType for what is not known, or is no array.
DataType ListOfKnown(const DataType& element);
DataType ElementOfKnown(const DataType& list);
// The type of a parameter beside `time`, for a function that makes an instant of a date.
DataType AsMoment(const DataType& time);
// AT TIME ZONE takes the zone from a time that has one, and gives one to a time that has none.
DataType TypeAtTimeZone(const DataType& time);
// The first known type, or the wider of two numbers or of two instants.
DataType WiderType(const DataType& a, const DataType& b);
// The type for operands whose common type is `common`, in a place that expects `expected`.
DataType TypeInPlace(const DataType& common, const DataType& expected);

}  // namespace kalamdb::query
