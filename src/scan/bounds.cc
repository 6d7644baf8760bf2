#include "scan/bounds.h"

#include <optional>

#include "storage/keys.h"
#include "types/row_codec.h"

namespace kalamdb::query {

using expr::Expr;
using expr::ExprPtr;
using expr::Node;

namespace {

// Whether values of kind `value` have keys that order like the column's own.
bool SameKeyForm(const DataType& column, const DataType& value) {
  if (IsInteger(column.kind)) return IsInteger(value.kind);
  if (IsTextual(column.kind)) return IsTextual(value.kind);
  if (IsDateTimeKind(column.kind)) return IsDateTimeKind(value.kind);
  if (IsFloating(column.kind)) return IsFloating(value.kind);
  if (column.kind == TypeKind::kDecimal) {
    return value.kind == TypeKind::kDecimal && value.scale == column.scale;
  }
  return column.kind == value.kind;
}

// The type of the column's keys, if values of `value` can be cast to it without loss.
std::optional<DataType> WiderKey(const DataType& column, const DataType& value) {
  if (IsDateTimeKind(column.kind) && value.kind == TypeKind::kDate) return column;
  const bool exact = IsInteger(value.kind) || (value.kind == TypeKind::kDecimal &&
                                               value.precision > 0 && value.scale < column.scale);
  const int whole =
      IsInteger(value.kind) ? IntegerDigits(TypeKind::kBigInt) : value.precision - value.scale;
  if (column.kind != TypeKind::kDecimal || !exact || whole + column.scale > kMaxDecimalPrecision)
    return std::nullopt;
  return DataType::Decimal(kMaxDecimalPrecision, column.scale);
}

// Which of two bounds is the tighter one is known only when the statement runs. If one of them
// includes its value, both do: the predicate still tests each row.
void Tighten(std::string_view tighter, const ExprPtr& bound, bool inclusive, ExprPtr* side,
             bool* side_inclusive) {
  if (*side == nullptr) {
    *side = bound;
    *side_inclusive = inclusive;
    return;
  }
  Result<ExprPtr> both = expr::MakeCall(tighter, {*side, bound});
  if (!both.ok() || (*both)->type().kind != (*side)->type().kind ||
      !SameKeyForm((*side)->type(), (*both)->type())) {
    return;
  }
  *side = both.Take();
  *side_inclusive = *side_inclusive || inclusive;
}

}  // namespace

const Expr* UnderCast(const Expr& e) {
  if (e.node() != Node::kCast || e.args().empty()) return nullptr;
  const Expr* const inner = e.args()[0].get();
  const TypeKind to = e.type().kind, from = inner->type().kind;
  const bool widens = IsInteger(to) && IsInteger(from) && IntegerBytes(to) >= IntegerBytes(from);
  return widens || e.type() == inner->type() ? inner : nullptr;
}

ExprPtr AsKey(const DataType& column, const ExprPtr& e) {
  if (!e->same_for_all_rows()) return nullptr;
  if (SameKeyForm(column, e->type())) return e;
  const std::optional<DataType> wider = WiderKey(column, e->type());
  if (!wider) return nullptr;
  Result<ExprPtr> cast = expr::MakeCast(e, *wider);
  return cast.ok() ? cast.Take() : nullptr;
}

void Bounds::Add(std::string_view op, const ExprPtr& value) {
  if (op == "=" && equal == nullptr) equal = value;
  if (op[0] != '<') Tighten("greatest", value, op != ">", &lower, &lower_inclusive);
  if (op[0] != '>') Tighten("least", value, op != "<", &upper, &upper_inclusive);
}

void Bounds::AddPrefix(std::string_view prefix) {
  const auto constant = [](std::string_view text) {
    return expr::MakeConstant(Value(Datum::Text(text)), DataType::Of(TypeKind::kText));
  };
  Add(">=", constant(prefix));
  // The upper bound must be UTF-8 too. So it ends before characters whose last byte cannot grow.
  std::string end(prefix);
  while (!end.empty() && (end.back() == '\x7f' || end.back() == '\xbf')) {
    while (end.size() > 1 && (end.back() & 0xc0) == 0x80) end.pop_back();
    end.pop_back();
  }
  if (end.empty()) return;
  ++end.back();
  Add("<", constant(end));
}

void Bounds::SetRange(AccessPath* path) const {
  path->lower = lower;
  path->upper = upper;
  path->lower_inclusive = lower_inclusive;
  path->upper_inclusive = upper_inclusive;
}

std::optional<std::string> KeyOfBound(std::string prefix, const Datum& value, bool seq) {
  if (seq) {
    // No _seq is negative, and a negative bound must not wrap around.
    storage::AppendSeqKey(&prefix, std::max<int64_t>(value.i, 0));
  } else if (!AppendKey(value, &prefix).ok()) {
    return std::nullopt;
  }
  return prefix;
}

}  // namespace kalamdb::query
