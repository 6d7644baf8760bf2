#include "expr/number_format.h"

#include <algorithm>
#include <cfloat>
#include <cmath>
#include <optional>
#include <vector>

#include "base/ascii.h"
#include "expr/time_pattern.h"
#include "types/convert.h"

namespace kalamdb::expr {
namespace {

struct NumberPattern {
  // '9' a digit, '.' the point, ',' a separator of groups, 'M' MI, 'P' PL, 'G' SG; 0: `letter`.
  struct Place {
    char kind, letter = 0;
  };
  std::vector<Place> places;
  size_t whole = 0, fraction = 0;    // digits before and behind the point
  std::optional<size_t> first_zero;  // of the whole digits
  size_t fraction_zeros = 0;         // digits of the fraction up to its last 0
  bool point = false, trim = false, brackets = false;
  bool placed_minus = false;          // MI or SG
  std::optional<size_t> sign_behind;  // S stands behind so many digits
};

Result<NumberPattern> ReadNumberPattern(std::string_view text) {
  NumberPattern p;
  const auto take = [&](std::string_view word) {
    if (AsciiUpper(text.substr(0, word.size())) != word) return false;
    text.remove_prefix(word.size());
    return true;
  };
  while (!text.empty()) {
    const bool zero = text[0] == '0';
    if (take("9") || take("0")) {
      if (p.brackets) return ExecutionError("digits must be ahead of \"PR\"");
      if (zero && !p.point && !p.first_zero) p.first_zero = p.whole;
      ++(p.point ? p.fraction : p.whole);
      if (zero) p.fraction_zeros = p.fraction;
      p.places.push_back({'9'});
    } else if (take(".") || take("D")) {
      if (std::exchange(p.point, true)) return ExecutionError("multiple decimal points");
      p.places.push_back({'.'});
    } else if (take(",") || take("G")) {
      p.places.push_back({','});
    } else if (const bool minus = take("MI"); minus || take("SG")) {
      p.placed_minus = true;
      p.places.push_back({minus ? 'M' : 'G'});
    } else if (take("PL")) {
      p.places.push_back({'P'});
    } else if (take("PR")) {
      p.brackets = true;
    } else if (take("S")) {
      p.sign_behind = p.whole + p.fraction + p.point;
    } else if (take("FM")) {
      p.trim = true;
    } else if (take("L")) {
      p.places.push_back({0, ' '});  // the server has no currency
    } else if (take("EEEE") || take("RN") || take("TH") || take("V")) {
      return NotImplemented("TO_CHAR of a number with EEEE, RN, TH or V is not supported");
    } else if (std::string quoted; TakeQuoted(&text, &quoted)) {
      for (const char c : quoted) p.places.push_back({0, c});
    } else {
      p.places.push_back({0, text[0]});
      text.remove_prefix(1);
    }
  }
  if (int{p.sign_behind.has_value()} + p.placed_minus + p.brackets > 1) {
    return ExecutionError("cannot use \"S\", \"MI\", \"SG\" and \"PR\" together");
  }
  return p;
}

// How many of so many digits behind the point the number knows.
size_t KnownFraction(const Datum& number, size_t fraction) {
  if (!IsFloating(number.kind)) return fraction;
  const size_t known = number.kind == TypeKind::kFloat ? FLT_DIG : DBL_DIG;
  const size_t whole = std::min(fmt::format("{:.0f}", std::fabs(number.d)).size(), known);
  return std::min(fraction, known - whole);
}

std::string RoundedDigits(const Datum& number, size_t fraction) {
  if (IsFloating(number.kind)) {
    if (std::isfinite(number.d)) return fmt::format("{:.{}f}", number.d, fraction);
    return std::isnan(number.d) ? "NaN" : number.d < 0 ? "-Infinity" : "Infinity";
  }
  std::string text;
  AppendText(&text, number);
  const size_t scale = number.kind == TypeKind::kDecimal ? number.scale : 0;
  if (fraction >= scale) {
    return text + (scale == 0 && fraction > 0 ? "." : "") + std::string(fraction - scale, '0');
  }
  Int128 unscaled = 0;
  ParseDecimal(text, static_cast<uint8_t>(fraction), &unscaled);  // it has fewer digits than before
  text.clear();
  AppendText(&text, Datum::Decimal(unscaled, static_cast<uint8_t>(fraction)));
  return text;
}

}  // namespace

Result<std::string> FormatNumber(const Datum& number, std::string_view pattern) {
  KDB_ASSIGN_OR_RETURN(const NumberPattern p, ReadNumberPattern(pattern));
  const size_t known = KnownFraction(number, p.fraction);
  const std::string digits = RoundedDigits(number, known);
  const bool negative = digits.starts_with('-');
  const size_t dot = std::min(digits.find('.'), digits.size());
  std::string whole = digits.substr(negative, dot - negative);
  std::string fraction = digits.substr(std::min(dot + 1, digits.size()));
  const bool has_point = dot < digits.size() || whole.size() > p.whole;
  if (whole.size() > p.whole) {
    whole.assign(p.whole, '#');
    fraction.assign(known, '#');
  }
  while (p.trim && fraction.size() > p.fraction_zeros && fraction.back() == '0')
    fraction.pop_back();
  if (p.first_zero)
    whole.insert(0, std::max(p.whole - *p.first_zero, whole.size()) - whole.size(), '0');
  if (!p.first_zero && whole == "0" && !fraction.empty()) whole.clear();
  const std::string shown = whole + (p.point && has_point ? "." : "") + fraction;

  // What stands right before and behind the digits.
  std::string_view before = negative ? "-" : p.trim ? "" : " ", behind;
  if (p.placed_minus) before = "";
  if (p.brackets) {
    behind = negative ? ">" : before;
    if (negative) before = "<";
  }
  if (p.sign_behind) {
    before = "";
    (*p.sign_behind >= p.whole && *p.sign_behind > 0 ? behind : before) = negative ? "-" : "+";
  }
  const std::string_view blank = p.trim ? "" : " ";
  std::string out;
  size_t blanks = p.whole - whole.size(), next = 0;
  for (const NumberPattern::Place& place : p.places) {
    if (place.kind == 0) {
      out += place.letter;
    } else if (place.kind == ',') {
      out += next > 0 && shown[next - 1] != '.' ? "," : blank;
    } else if (place.kind != '9' && place.kind != '.') {
      out += place.kind == (negative ? 'P' : 'M') ? blank : negative ? "-" : "+";
    } else if (blanks > 0) {
      --blanks;
      out += blank;
    } else if (next < shown.size()) {
      if (next == 0) out += before;
      out += shown[next++];
      if (next == shown.size()) out += behind;
    }
  }
  return out;
}

}  // namespace kalamdb::expr
