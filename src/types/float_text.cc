// Lays out the digits that std::to_chars finds.
#include "types/float_text.h"

#include <fmt/format.h>

#include <algorithm>
#include <cfloat>
#include <charconv>
#include <cmath>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <limits>

namespace kalamdb {

namespace {

// Where the point may stand (digits before it) for a number to be written without an exponent.
struct FixedRange {
  int from;
  int to;
};

FixedRange RangeOf(FloatStyle style, bool single) {
  if (style == FloatStyle::kJson) return {-4, 16};
  return single ? FixedRange{-3, 6} : FixedRange{-3, 15};
}

// Whether `text` lies exactly halfway between `v` and its neighbour, so that only the tie-breaking
// rule reads it as `v`. PostgreSQL writes one more digit then.
template <typename Float>
bool IsTie(const char* text, Float v) {
  // The midpoints between smaller numbers have more digits than are ever written.
  if (std::fabs(v) < std::ldexp(Float{1}, std::numeric_limits<Float>::digits)) return false;
  const long double written = std::strtold(text, nullptr);
  if (written == v || !std::isfinite(v)) return false;
  const Float towards = written > v ? std::numeric_limits<Float>::infinity()
                                    : -std::numeric_limits<Float>::infinity();
  const Float neighbour = std::nextafter(v, towards);
  return written - v == static_cast<long double>(neighbour) - written;
}

template <typename Float>
void Append(std::string* out, Float v, FloatStyle style) {
  char scientific[48] = {};  // [-]d[.ddd]e[+-]dd[d]
  char* const last = scientific + sizeof scientific - 1;
  const char* p = scientific;
  const char* end = std::to_chars(scientific, last, v, std::chars_format::scientific).ptr;
  if (style == FloatStyle::kPostgres && IsTie(scientific, v)) {
    const char* const exponent_mark = std::find(static_cast<const char*>(scientific), end, 'e');
    const auto digits_now = std::count_if(static_cast<const char*>(scientific), exponent_mark,
                                          [](char c) { return c >= '0' && c <= '9'; });
    std::fill(scientific, last, '\0');
    end = std::to_chars(scientific, last, v, std::chars_format::scientific,
                        static_cast<int>(digits_now))
              .ptr;
  }
  char digits[20];
  int count = 0;
  if (*p == '-') {
    out->push_back('-');
    ++p;
  }
  for (; *p != 'e'; ++p) {
    if (*p != '.') digits[count++] = *p;
  }
  ++p;
  if (*p == '+') ++p;
  int exponent = 0;
  std::from_chars(p, end, exponent);
  const int point = digits[0] == '0' ? 1 : exponent + 1;

  const FixedRange fixed = RangeOf(style, sizeof(Float) == sizeof(float));
  if (point < fixed.from || point > fixed.to) {
    out->push_back(digits[0]);
    if (count > 1) {
      out->push_back('.');
      out->append(digits + 1, static_cast<size_t>(count - 1));
    }
    out->push_back('e');
    char text[8];
    char* text_end =
        std::to_chars(text, text + sizeof text, exponent < 0 ? -exponent : exponent).ptr;
    if (exponent < 0) out->push_back('-');
    if (style == FloatStyle::kPostgres) {
      if (exponent >= 0) out->push_back('+');
      if (text_end - text < 2) out->push_back('0');
    }
    out->append(text, text_end);
    return;
  }
  if (point <= 0) {
    out->append("0.");
    out->append(static_cast<size_t>(-point), '0');
    out->append(digits, static_cast<size_t>(count));
    return;
  }
  if (count > point) {
    out->append(digits, static_cast<size_t>(point));
    out->push_back('.');
    out->append(digits + point, static_cast<size_t>(count - point));
    return;
  }
  out->append(digits, static_cast<size_t>(count));
  out->append(static_cast<size_t>(point - count), '0');
  if (style == FloatStyle::kJson) out->append(".0");
}

}  // namespace

void AppendFloat(std::string* out, double v, FloatStyle style) { Append(out, v, style); }
void AppendFloat(std::string* out, float v, FloatStyle style) { Append(out, v, style); }

std::string DecimalDigits(double v) { return fmt::format("{:.{}g}", v, DBL_DIG); }
std::string DecimalDigits(float v) { return fmt::format("{:.{}g}", v, FLT_DIG); }

double DoubleAsWritten(float v) {
  char text[32];
  const char* const end = std::to_chars(text, text + sizeof text, v).ptr;
  double written = 0;
  return std::from_chars(text, end, written).ec == std::errc() ? written : static_cast<double>(v);
}

}  // namespace kalamdb
