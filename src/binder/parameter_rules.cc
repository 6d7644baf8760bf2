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
  if (call.name.starts_with("percentile_")) return DataType::Of(TypeKind::kDouble);
  return expr::FixedArgument(call.name, call.args.size(), argument).value_or(kUnknownType);
}

std::optional<size_t> ArrayBesideElement(const sql::Expr& call) {
  if (call.args.size() != 2) return std::nullopt;
  if (call.name == "array_prepend") return 1;
  const bool first = IsOneOf(call.name, {"array_append", "array_position", "array_remove"});
  return first ? std::optional<size_t>(0) : std::nullopt;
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
