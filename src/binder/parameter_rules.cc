#include "binder/parameter_rules.h"

#include "base/ascii.h"
#include "expr/functions.h"
#include "expr/node.h"
#include "types/type_marks.h"

namespace kalamdb::query {
namespace {

// Whether this argument of the function is a length, a position or the like.
bool TakesCount(const sql::Expr& call, size_t argument) {
  const std::string_view function = call.name;
  if (expr::RegexTakesNumber(function, call.args.size(), argument)) return true;
  if (IsOneOf(function, {"ntile", "chr", "make_date"})) return true;
  if (IsOneOf(function, {"substr", "substring"})) return argument > 0;
  if (function == "split_part") return argument == 2;
  return argument == 1 && IsOneOf(function, {"left", "right", "repeat", "lpad", "rpad", "round",
                                             "trunc", "lag", "lead", "nth_value"});
}

}  // namespace

DataType WiderType(const DataType& a, const DataType& b) {
  if (a.kind == TypeKind::kNull) return b;
  if (a.kind == TypeKind::kDate && IsDateTimeKind(b.kind)) return b;
  if (IsDateTimeKind(a.kind) && MarkOf(b) == TypeMark::kZoned) return b;
  if (a == kFractionType && b.kind != TypeKind::kNull && !IsNumeric(b.kind)) return b;
  if (!IsNumeric(a.kind) || !IsNumeric(b.kind)) return a;
  if (a != kFractionType && b != kFractionType) return expr::PromoteNumeric(a, b);
  const DataType& other = a == kFractionType ? b : a;
  return IsInteger(other.kind) ? DataType::Of(TypeKind::kDecimal) : other;
}

DataType TypeOfArgument(const sql::Expr& call, size_t argument) {
  if (TakesCount(call, argument)) return DataType::Of(TypeKind::kInt);
  if (call.name == "to_timestamp" && call.args.size() == 1) return DataType::Of(TypeKind::kDouble);
  return expr::FixedArgument(call.name, call.args.size(), argument).value_or(kUnknownType);
}

DataType TypeInPlace(const DataType& common, const DataType& expected) {
  if (common.kind == TypeKind::kNull) return expected;
  const bool exact = expected.kind == TypeKind::kDecimal || IsInteger(expected.kind);
  return common == kFractionType && exact ? DataType::Of(TypeKind::kDecimal) : common;
}

}  // namespace kalamdb::query
