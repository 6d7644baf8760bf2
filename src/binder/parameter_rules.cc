#include "binder/parameter_rules.h"

#include "expr/functions.h"
#include "expr/node.h"
#include "types/type_marks.h"

namespace kalamdb::query {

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
  if (call.name == "to_timestamp" && call.args.size() == 1) return DataType::Of(TypeKind::kDouble);
  return expr::FixedArgument(call.name, call.args.size(), argument).value_or(kUnknownType);
}

bool HasTypeOfArguments(const sql::Expr& call) {
  return expr::ResultRuleOf(call.name).unifies() || call.name == "mod";
}

DataType ListOfKnown(const DataType& element) {
  if (element.kind == TypeKind::kNull || element.kind == TypeKind::kList) return kUnknownType;
  return DataType::ListOf(element);
}

DataType ElementOfKnown(const DataType& list) {
  return list.kind == TypeKind::kList ? list.element() : kUnknownType;
}

DataType AsMoment(const DataType& time) {
  return time.kind == TypeKind::kDate ? MarkedType(TypeMark::kZoned) : time;
}

DataType TypeAtTimeZone(const DataType& time) {
  const DataType zoned = MarkedType(TypeMark::kZoned);
  if (!IsInstant(time.kind)) return kUnknownType;
  return time.kind == TypeKind::kDate || MarkOf(time) == TypeMark::kZoned ? Unmarked(zoned) : zoned;
}

DataType TypeInPlace(const DataType& common, const DataType& expected) {
  if (common.kind == TypeKind::kNull) return expected;
  const bool exact = expected.kind == TypeKind::kDecimal || IsInteger(expected.kind);
  return common == kFractionType && exact ? DataType::Of(TypeKind::kDecimal) : common;
}

}  // namespace kalamdb::query
