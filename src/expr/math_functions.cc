// Functions of numbers, with the errors and the rounding of PostgreSQL: halves of a DECIMAL go away
// from zero, those of a DOUBLE to the even number.
#include <cmath>
#include <limits>

#include "base/id_source.h"
#include "expr/arithmetic.h"
#include "expr/scalar.h"
#include "types/decimal.h"

namespace kalamdb::expr {
namespace {

Datum Checked(const ScalarCall& call, double r, double x, double y = 0) {
  if (std::isinf(r) && std::isfinite(x) && std::isfinite(y)) {
    return call.Fail("value out of range: overflow", Reason::kOutOfRange);
  }
  return call.Real(r);
}

Datum AbsInt(const ScalarCall& call, Args a) {
  const TypeKind k = call.type.kind;
  if (a[0].i == LowestOf(k)) {
    return call.Fail(OutOfRangeText(k), Reason::kOutOfRange);
  }
  return call.Int(a[0].i < 0 ? -a[0].i : a[0].i);
}
Datum AbsFloat(const ScalarCall& call, Args a) { return call.Real(std::fabs(a[0].d)); }
Datum AbsDecimal(const ScalarCall&, Args a) {
  const Int128 v = a[0].decimal();
  return Datum::Decimal(v < 0 ? -v : v, a[0].scale);
}
Datum Sign(const ScalarCall& call, Args a) {
  const double x = ToDouble(a[0]);
  return call.Real(x > 0 ? 1 : x < 0 ? -1 : 0);  // of NaN too
}
Datum SignDecimal(const ScalarCall&, Args a) {
  const Int128 v = a[0].decimal();
  return Datum::Decimal((v > 0) - (v < 0), 0);
}
DataType OneDigit(std::span<const ExprPtr>) { return DataType::Decimal(1, 0); }

// More digits than any number has, before the point or behind it.
constexpr int64_t kMostDigits = 400;

enum class Mode : uint8_t { kRound, kTrunc, kCeil, kFloor };

Int128 Adjust(Int128 v, Int128 unit, Mode mode) {
  const Int128 rest = v % unit;
  Int128 q = v / unit;
  switch (mode) {
    case Mode::kRound:
      // Without doubling the rest, which might not fit.
      if (rest > 0 && rest >= unit - rest) ++q;
      if (rest < 0 && -rest >= unit - -rest) --q;
      break;
    case Mode::kTrunc:
      break;
    case Mode::kCeil:
      q += rest > 0;
      break;
    case Mode::kFloor:
      q -= rest < 0;
      break;
  }
  return q;
}

// To `digits` behind the point (before it when negative); the result keeps the scale of its type.
template <Mode mode>
Datum DecimalTo(const ScalarCall& call, Args a) {
  const int64_t digits = a.size() > 1 ? std::clamp(a[1].i, -kMostDigits, kMostDigits) : 0;
  const int from = a[0].scale, to = call.type.scale;
  Int128 v = a[0].decimal();
  if (digits < from) {
    if (from - digits > 38) return Datum::Decimal(0, call.type.scale);
    const int drop = static_cast<int>(from - digits);
    v = Adjust(v, kPowersOfTen[drop], mode);
    // Now in units of 10^-digits.
    const int64_t up = to - digits;
    if (v != 0 && up > 0) {
      const Int128 limit = kPowersOfTen[38] / kPowersOfTen[up];
      if (v >= limit || v <= -limit)
        return call.Fail("numeric value out of range", Reason::kOutOfRange);
      v *= kPowersOfTen[up];
    }
    return Datum::Decimal(v, call.type.scale);
  }
  return Datum::Decimal(from > to ? v / kPowersOfTen[from - to] : v, call.type.scale);
}

// DECIMAL(p, s) rounded to a constant number of digits has those; to a computed one, it keeps s.
DataType RoundedType(std::span<const ExprPtr> args) {
  const DataType from = args[0]->type();
  int64_t scale = 0;
  if (args.size() > 1) {
    scale = from.scale;
    if (IsConstant(*args[1]) && !args[1]->constant().null()) {
      scale = std::clamp<int64_t>(args[1]->constant().datum().i, 0, from.scale);
    }
  }
  const int whole = from.precision - from.scale;
  return DataType::Decimal(
      static_cast<uint8_t>(std::clamp<int>(whole + static_cast<int>(scale) + 1, 1, 38)),
      static_cast<uint8_t>(scale));
}

template <Mode mode>
double AdjustDouble(double x) {
  switch (mode) {
    case Mode::kRound:
      return std::nearbyint(x);
    case Mode::kTrunc:
      return std::trunc(x);
    case Mode::kCeil:
      return std::ceil(x);
    case Mode::kFloor:
      return std::floor(x);
  }
  return x;
}
template <Mode mode>
Datum DoubleToWhole(const ScalarCall& call, Args a) {
  return call.Real(AdjustDouble<mode>(ToDouble(a[0])));
}
// A long integer, such as an id, must not silently become its neighbour.
template <Mode mode>
Datum IntegerTo(const ScalarCall& call, int64_t value, int64_t digits) {
  const Int128 unit = kPowersOfTen[std::clamp<int64_t>(-digits, 0, 20)];
  const Int128 exact = Adjust(value, unit, mode) * unit;
  if (static_cast<Int128>(static_cast<double>(exact)) == exact)
    return call.Real(static_cast<double>(exact));
  return call.Fail("the result is too long for a DOUBLE: cast the integer to DECIMAL(19, 0)",
                   Reason::kOutOfRange);
}
// By the decimal digits that the number is written with, so that 2.345 gives 2.35.
template <Mode mode>
Datum DoubleTo(const ScalarCall& call, Args a) {
  const double x = ToDouble(a[0]);
  const int64_t digits = std::clamp(a[1].i, -kMostDigits, kMostDigits);
  if (IsInteger(a[0].kind)) return IntegerTo<mode>(call, a[0].i, digits);
  if (!std::isfinite(x)) return call.Real(x);
  const DecimalDigits decimal = ShortestDigits(x);
  if (digits >= decimal.scale) return call.Real(x);
  if (decimal.scale - digits > kMaxDecimalPrecision) return call.Real(0);
  const auto kept =
      static_cast<int64_t>(Adjust(decimal.digits, kPowersOfTen[decimal.scale - digits], mode));
  // Beyond 10^22 a power of ten is no exact double.
  if (digits < 0 || digits > 22) {
    return Checked(call, std::strtod(fmt::format("{}e{}", kept, -digits).c_str(), nullptr), x);
  }
  return call.Real(static_cast<double>(kept) / static_cast<double>(kPowersOfTen[digits]));
}

Datum Power(const ScalarCall& call, Args a) {
  const double x = ToDouble(a[0]), y = ToDouble(a[1]);
  if (const std::string_view why = BadPowerReason(x, y); !why.empty()) {
    return call.Fail(why, Reason::kPowerArgument);
  }
  const double r = std::pow(x, y);
  if (r == 0 && x != 0 && std::isfinite(x) && std::isfinite(y)) {
    return call.Fail("value out of range: underflow", Reason::kOutOfRange);
  }
  return Checked(call, r, x, y);
}
Datum Sqrt(const ScalarCall& call, Args a) {
  const double x = ToDouble(a[0]);
  if (x < 0)
    return call.Fail("cannot take square root of a negative number", Reason::kPowerArgument);
  return call.Real(std::sqrt(x));
}
Datum Cbrt(const ScalarCall& call, Args a) { return call.Real(std::cbrt(ToDouble(a[0]))); }
Datum Exp(const ScalarCall& call, Args a) {
  const double x = ToDouble(a[0]);
  return Checked(call, std::exp(x), x);
}
bool CheckLogarithm(const ScalarCall& call, double x) {
  if (x > 0 || std::isnan(x)) return true;
  (void)call.Fail(
      x == 0 ? "cannot take logarithm of zero" : "cannot take logarithm of a negative number",
      Reason::kLogarithmArgument);
  return false;
}
Datum Ln(const ScalarCall& call, Args a) {
  const double x = ToDouble(a[0]);
  return CheckLogarithm(call, x) ? call.Real(std::log(x)) : call.Null();
}
Datum Log10(const ScalarCall& call, Args a) {
  const double x = ToDouble(a[0]);
  return CheckLogarithm(call, x) ? call.Real(std::log10(x)) : call.Null();
}
Datum Log2(const ScalarCall& call, Args a) {
  const double x = ToDouble(a[0]);
  return CheckLogarithm(call, x) ? call.Real(std::log2(x)) : call.Null();
}
Datum LogBase(const ScalarCall& call, Args a) {
  const double base = ToDouble(a[0]), x = ToDouble(a[1]);
  if (!CheckLogarithm(call, base) || !CheckLogarithm(call, x)) return call.Null();
  if (base == 1) return call.Fail("division by zero", Reason::kDivisionByZero);
  // Powers of the common bases come out whole.
  if (base == 10) return call.Real(std::log10(x));
  if (base == 2) return call.Real(std::log2(x));
  return call.Real(std::log(x) / std::log(base));
}

Datum Div(const ScalarCall& call, Args a) {
  const double y = ToDouble(a[1]);
  if (y == 0) return call.Fail("division by zero", Reason::kDivisionByZero);
  return call.Real(std::trunc(ToDouble(a[0]) / y));
}
// At least one argument is a DECIMAL.
Datum DivDecimal(const ScalarCall& call, Args a) {
  const uint8_t scale = std::max(a[0].scale, a[1].scale);
  Int128 values[2];
  for (size_t i = 0; i < 2; ++i) {
    const Int128 unscaled = IsInteger(a[i].kind) ? Int128{a[i].i} : a[i].decimal();
    if (!RescaleDecimal(unscaled, a[i].scale, scale, &values[i])) {
      return call.Fail("numeric value out of range", Reason::kOutOfRange);
    }
  }
  if (values[1] == 0) return call.Fail("division by zero", Reason::kDivisionByZero);
  return Datum::Decimal(values[0] / values[1], 0);
}
DataType WholeDecimal(std::span<const ExprPtr>) {
  return DataType::Decimal(kMaxDecimalPrecision, 0);
}
Datum DivInt(const ScalarCall& call, Args a) {
  if (a[1].i == 0) return call.Fail("division by zero", Reason::kDivisionByZero);
  if (a[1].i == -1) {
    if (a[0].i == INT64_MIN) return call.Fail("bigint out of range", Reason::kOutOfRange);
    return call.Int(-a[0].i);
  }
  return call.Int(a[0].i / a[1].i);
}

uint64_t Magnitude(int64_t v) {
  return v < 0 ? ~static_cast<uint64_t>(v) + 1 : static_cast<uint64_t>(v);
}
uint64_t GreatestCommon(uint64_t x, uint64_t y) {
  while (y != 0) {
    const uint64_t rest = x % y;
    x = y;
    y = rest;
  }
  return x;
}
Datum WithinType(const ScalarCall& call, uint64_t v) {
  const bool wide = call.type.kind == TypeKind::kBigInt;
  if (v > static_cast<uint64_t>(wide ? INT64_MAX : INT32_MAX)) {
    return call.Fail(wide ? "bigint out of range" : "integer out of range", Reason::kOutOfRange);
  }
  return call.Int(static_cast<int64_t>(v));
}
// INT, or BIGINT when one of the arguments is.
DataType CommonInteger(std::span<const ExprPtr> args) {
  const bool wide = std::any_of(args.begin(), args.end(), [](const ExprPtr& arg) {
    return arg->type().kind == TypeKind::kBigInt;
  });
  return DataType::Of(wide ? TypeKind::kBigInt : TypeKind::kInt);
}
Datum Gcd(const ScalarCall& call, Args a) {
  return WithinType(call, GreatestCommon(Magnitude(a[0].i), Magnitude(a[1].i)));
}
Datum Lcm(const ScalarCall& call, Args a) {
  const uint64_t x = Magnitude(a[0].i), y = Magnitude(a[1].i);
  if (x == 0 || y == 0) return call.Int(0);
  uint64_t r = 0;
  if (__builtin_mul_overflow(x / GreatestCommon(x, y), y, &r)) r = UINT64_MAX;
  return WithinType(call, r);
}
Datum Factorial(const ScalarCall& call, Args a) {
  if (a[0].i < 0) return call.Fail("factorial of a negative number is undefined");
  if (a[0].i > 20) return call.Fail("value overflows numeric format", Reason::kOutOfRange);
  int64_t r = 1;
  for (int64_t i = 2; i <= a[0].i; ++i) r *= i;
  return Datum::Decimal(r, 0);
}

constexpr double kPi = 3.14159265358979323846;
constexpr double kRadiansPerDegree = 0.0174532925199432957692;

Datum Pi(const ScalarCall& call, Args) { return call.Real(kPi); }
Datum Degrees(const ScalarCall& call, Args a) {
  const double x = ToDouble(a[0]);
  return Checked(call, x / kRadiansPerDegree, x);
}
Datum Radians(const ScalarCall& call, Args a) {
  const double x = ToDouble(a[0]), r = x * kRadiansPerDegree;
  return r == 0 && x != 0 ? call.Fail("value out of range: underflow", Reason::kOutOfRange)
                          : call.Real(r);
}

using Unary = double (*)(double);
template <Unary fn>
Datum FailsOnOverflow(const ScalarCall& call, Args a) {
  const double x = ToDouble(a[0]);
  return Checked(call, fn(x), x);
}
// The limit is the answer where the value leaves the range.
template <Unary fn>
Datum MayReturnInfinity(const ScalarCall& call, Args a) {
  return call.Real(fn(ToDouble(a[0])));
}
template <Unary fn>
Datum Periodic(const ScalarCall& call, Args a) {
  const double x = ToDouble(a[0]);
  if (std::isinf(x)) return call.Fail("input is out of range", Reason::kOutOfRange);
  return call.Real(fn(x));
}
template <Unary fn>
Datum WithinOne(const ScalarCall& call, Args a) {
  const double x = ToDouble(a[0]);
  if (x < -1 || x > 1) return call.Fail("input is out of range", Reason::kOutOfRange);
  return call.Real(fn(x));
}
double CotangentOf(double x) { return 1 / std::tan(x); }
Datum Atan2(const ScalarCall& call, Args a) {
  return call.Real(std::atan2(ToDouble(a[0]), ToDouble(a[1])));
}
Datum Acosh(const ScalarCall& call, Args a) {
  const double x = ToDouble(a[0]);
  if (x < 1) return call.Fail("input is out of range", Reason::kOutOfRange);
  return call.Real(std::acosh(x));
}

Datum Random(const ScalarCall& call, Args) {
  uint64_t bits = 0;
  RandomBytes(&bits, sizeof(bits));
  return call.Real(static_cast<double>(bits >> 11) * 0x1.0p-53);
}
Datum IsNan(const ScalarCall&, Args a) { return Datum::Bool(std::isnan(ToDouble(a[0]))); }

constexpr Overload kMathFunctions[] = {
    {"abs", "l", '0', kPlain, AbsInt},
    {"abs", "f", '0', kPlain, AbsFloat},
    {"abs", "m", '0', kPlain, AbsDecimal},
    {"sign", "d", 'd', kPlain, Sign},
    {"sign", "m", '?', kPlain, SignDecimal, OneDigit},
    {"round", "d", 'd', kPlain, DoubleToWhole<Mode::kRound>},
    {"round", "di", 'd', kPlain, DoubleTo<Mode::kRound>},
    {"round", "m", '?', kPlain, DecimalTo<Mode::kRound>, RoundedType},
    {"round", "mi", '?', kPlain, DecimalTo<Mode::kRound>, RoundedType},
    {"trunc", "d", 'd', kPlain, DoubleToWhole<Mode::kTrunc>},
    {"trunc", "di", 'd', kPlain, DoubleTo<Mode::kTrunc>},
    {"trunc", "m", '?', kPlain, DecimalTo<Mode::kTrunc>, RoundedType},
    {"trunc", "mi", '?', kPlain, DecimalTo<Mode::kTrunc>, RoundedType},
    {"ceil", "d", 'd', kPlain, DoubleToWhole<Mode::kCeil>},
    {"ceil", "m", '?', kPlain, DecimalTo<Mode::kCeil>, RoundedType},
    {"ceiling", "d", 'd', kPlain, DoubleToWhole<Mode::kCeil>},
    {"ceiling", "m", '?', kPlain, DecimalTo<Mode::kCeil>, RoundedType},
    {"floor", "d", 'd', kPlain, DoubleToWhole<Mode::kFloor>},
    {"floor", "m", '?', kPlain, DecimalTo<Mode::kFloor>, RoundedType},
    {"power", "dd", 'd', kPlain, Power},
    {"pow", "dd", 'd', kPlain, Power},
    {"sqrt", "d", 'd', kPlain, Sqrt},
    {"cbrt", "d", 'd', kPlain, Cbrt},
    {"exp", "d", 'd', kPlain, Exp},
    {"ln", "d", 'd', kPlain, Ln},
    {"log", "d", 'd', kPlain, Log10},
    {"log", "dd", 'd', kPlain, LogBase},
    {"log10", "d", 'd', kPlain, Log10},
    {"log2", "d", 'd', kPlain, Log2},
    {"div", "ll", 'l', kPlain, DivInt},
    {"div", "mm", '?', kPlain, DivDecimal, WholeDecimal},
    {"div", "ml", '?', kPlain, DivDecimal, WholeDecimal},
    {"div", "lm", '?', kPlain, DivDecimal, WholeDecimal},
    {"div", "dd", 'd', kPlain, Div},
    {"gcd", "ll", '?', kPlain, Gcd, CommonInteger},
    {"lcm", "ll", '?', kPlain, Lcm, CommonInteger},
    {"factorial", "l", '?', kPlain, Factorial, WholeDecimal},
    {"pi", "", 'd', kPlain, Pi},
    {"degrees", "d", 'd', kPlain, Degrees},
    {"radians", "d", 'd', kPlain, Radians},
    {"sin", "d", 'd', kPlain, Periodic<std::sin>},
    {"cos", "d", 'd', kPlain, Periodic<std::cos>},
    {"tan", "d", 'd', kPlain, Periodic<std::tan>},
    {"cot", "d", 'd', kPlain, Periodic<CotangentOf>},
    {"asin", "d", 'd', kPlain, WithinOne<std::asin>},
    {"acos", "d", 'd', kPlain, WithinOne<std::acos>},
    {"atan", "d", 'd', kPlain, FailsOnOverflow<std::atan>},
    {"atan2", "dd", 'd', kPlain, Atan2},
    {"sinh", "d", 'd', kPlain, MayReturnInfinity<std::sinh>},
    {"cosh", "d", 'd', kPlain, MayReturnInfinity<std::cosh>},
    {"tanh", "d", 'd', kPlain, FailsOnOverflow<std::tanh>},
    {"asinh", "d", 'd', kPlain, FailsOnOverflow<std::asinh>},
    {"acosh", "d", 'd', kPlain, Acosh},
    {"atanh", "d", 'd', kPlain, WithinOne<std::atanh>},
    {"random", "", 'd', kPerRow, Random},
    {"isnan", "d", 'o', kPlain, IsNan},
};

}  // namespace

std::span<const Overload> MathFunctions() { return kMathFunctions; }

}  // namespace kalamdb::expr
