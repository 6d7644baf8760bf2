// What the files of arithmetic share. Private to src/expr.
#pragma once

#include <cmath>
#include <string_view>
#include <vector>

#include "expr/node.h"

namespace kalamdb::expr {

enum class ArithmeticOp : uint8_t {
  kAdd,
  kSub,
  kMul,
  kDiv,
  kMod,
  kPow,
  kAnd,
  kOr,
  kXor,
  kShiftLeft,
  kShiftRight,
};

inline constexpr std::string_view kByZero = "division by zero";

// The lower bound of an integer type; the upper one is its complement.
inline int64_t LowestOf(TypeKind k) {
  return k == TypeKind::kSmallInt ? INT16_MIN : k == TypeKind::kInt ? INT32_MIN : INT64_MIN;
}
inline std::string_view OutOfRangeText(TypeKind k) {
  return k == TypeKind::kSmallInt ? "smallint out of range"
         : k == TypeKind::kInt    ? "integer out of range"
                                  : "bigint out of range";
}
// Why x ^ y has no value; empty: it has one.
inline std::string_view BadPowerReason(double x, double y) {
  if (x == 0 && y < 0) return "zero raised to a negative power is undefined";
  if (x < 0 && !std::isnan(y) && y != std::floor(y)) {
    return "a negative number raised to a non-integer power yields a complex result";
  }
  return {};
}

// + - * % of a DECIMAL and a DECIMAL or an integer.
Result<ExprPtr> MakeDecimalArithmetic(ArithmeticOp op, std::string_view name,
                                      std::vector<ExprPtr> args);

}  // namespace kalamdb::expr
