// Numbers, booleans, bytes and embeddings from text.
#include <charconv>
#include <cmath>
#include <cstring>
#include <utility>

#include "base/ascii.h"
#include "base/bytes.h"
#include "types/convert.h"
#include "types/decimal.h"

namespace kalamdb {

namespace {

constexpr std::string_view kBlanks = " \t\n\r\f\v";

// The whole of a trimmed text as a number, by from_chars; a leading plus is fine, "nan(...)" is
// not.
template <typename Number>
bool ParseTrimmed(std::string_view text, Number* out) {
  text = Trim(text);
  if (text.starts_with('+')) {
    text.remove_prefix(1);
    if (text.starts_with('-')) return false;
  }
  if (text.empty() || text.back() == ')') return false;
  const char* const end = text.data() + text.size();
  const auto [p, error] = std::from_chars(text.data(), end, *out);
  return error == std::errc() && p == end;
}

// The text of a number, taken apart: [sign] digits [. digits] [e exponent].
struct NumberText {
  bool negative = false;
  std::string_view whole;
  std::string_view fraction;
  int64_t exponent = 0;

  [[nodiscard]] int64_t digits() const {
    return static_cast<int64_t>(whole.size() + fraction.size());
  }
  [[nodiscard]] int digit(int64_t i) const {
    const auto at = static_cast<size_t>(i);
    return (at < whole.size() ? whole[at] : fraction[at - whole.size()]) - '0';
  }
};

std::string_view TakeDigits(std::string_view* text) {
  size_t n = 0;
  while (n < text->size() && IsDigit((*text)[n])) ++n;
  const std::string_view digits = text->substr(0, n);
  text->remove_prefix(n);
  return digits;
}

bool TakeApart(std::string_view text, NumberText* out) {
  text = Trim(text);
  if (text.starts_with('-') || text.starts_with('+')) {
    out->negative = text.front() == '-';
    text.remove_prefix(1);
  }
  out->whole = TakeDigits(&text);
  if (text.starts_with('.')) {
    text.remove_prefix(1);
    out->fraction = TakeDigits(&text);
  }
  if (out->whole.empty() && out->fraction.empty()) return false;
  if (text.empty()) return true;
  if (text.front() != 'e' && text.front() != 'E') return false;
  text.remove_prefix(1);
  const bool down = text.starts_with('-');
  if (down || text.starts_with('+')) text.remove_prefix(1);
  const std::string_view digits = TakeDigits(&text);
  if (digits.empty() || !text.empty()) return false;
  constexpr int64_t kExponentBound = 1'000'000'000;  // far beyond any text's digits
  for (const char c : digits) {
    out->exponent = std::min(out->exponent * 10 + (c - '0'), kExponentBound);
  }
  if (down) out->exponent = -out->exponent;
  return true;
}

// A number as JSON spells it, from the front of `text`.
bool TakeJsonNumber(std::string_view* text, double* out) {
  const std::string_view all = *text;
  if (text->starts_with('-')) text->remove_prefix(1);
  const std::string_view whole = TakeDigits(text);
  if (whole.empty() || (whole.size() > 1 && whole[0] == '0')) return false;
  if (text->starts_with('.')) {
    text->remove_prefix(1);
    if (TakeDigits(text).empty()) return false;
  }
  if (text->starts_with('e') || text->starts_with('E')) {
    text->remove_prefix(1);
    if (text->starts_with('-') || text->starts_with('+')) text->remove_prefix(1);
    if (TakeDigits(text).empty()) return false;
  }
  const char* const end = text->data();
  const auto [p, error] = std::from_chars(all.data(), end, *out);
  return error == std::errc() && p == end;
}

void SkipBlanks(std::string_view* text) {
  const size_t n = text->find_first_not_of(kBlanks);
  text->remove_prefix(n == std::string_view::npos ? text->size() : n);
}

bool AppendEmbeddingOf(std::string_view text, std::string* out) {
  text = Trim(text);
  if (text.size() < 2 || text.front() != '[' || text.back() != ']') return false;
  text = text.substr(1, text.size() - 2);
  SkipBlanks(&text);
  if (text.empty()) return true;
  for (;;) {
    SkipBlanks(&text);
    double number = 0;
    if (!TakeJsonNumber(&text, &number)) return false;
    const auto narrow = static_cast<float>(number);
    if (!std::isfinite(narrow)) return false;
    AppendFixed(out, narrow);
    SkipBlanks(&text);
    if (text.empty()) return true;
    if (text.front() != ',') return false;
    text.remove_prefix(1);
  }
}

}  // namespace

bool ParseInt64(std::string_view text, int64_t* out) { return ParseTrimmed(text, out); }
bool ParseDouble(std::string_view text, double* out) { return ParseTrimmed(text, out); }
bool ParseFloat(std::string_view text, float* out) { return ParseTrimmed(text, out); }

// Any unambiguous prefix of a word is accepted.
bool ParseBool(std::string_view text, bool* out) {
  text = Trim(text);
  if (text.empty() || text == "o" || text == "O") return false;
  for (const auto& [word, value] : {std::pair{std::string_view("true"), true},
                                    {"yes", true},
                                    {"on", true},
                                    {"1", true},
                                    {"false", false},
                                    {"no", false},
                                    {"off", false},
                                    {"0", false}}) {
    if (!EqualsIgnoreCase(text, word.substr(0, text.size()))) continue;
    *out = value;
    return true;
  }
  return false;
}

bool ParseDecimal(std::string_view text, uint8_t scale, Int128* out) {
  NumberText number;
  if (!TakeApart(text, &number)) return false;
  // How many digits stand before the end of the scale; may be negative, or more than there are.
  const int64_t kept = static_cast<int64_t>(number.whole.size()) + number.exponent + scale;
  Int128 v = 0;
  for (int64_t i = 0; i < kept; ++i) {
    if (i >= number.digits() && v == 0) break;  // 0e99999
    if (v > kMaxDecimal / 10) return false;
    v = v * 10 + (i < number.digits() ? number.digit(i) : 0);
    if (v > kMaxDecimal) return false;
  }
  if (kept >= 0 && kept < number.digits() && number.digit(kept) >= 5) ++v;
  if (v > kMaxDecimal) return false;
  *out = number.negative ? -v : v;
  return true;
}

bool ParseBytes(std::string_view text, std::string* out) {
  if (text.starts_with("\\x")) {
    text.remove_prefix(2);
    while (!text.empty()) {
      if (kBlanks.contains(text[0])) {  // between bytes
        text.remove_prefix(1);
        continue;
      }
      if (text.size() < 2 || HexDigit(text[0]) < 0 || HexDigit(text[1]) < 0) return false;
      out->push_back(static_cast<char>(HexDigit(text[0]) << 4 | HexDigit(text[1])));
      text.remove_prefix(2);
    }
    return true;
  }
  const auto octal = [&](size_t i, char most) { return text[i] >= '0' && text[i] <= most; };
  while (!text.empty()) {
    size_t taken = 1;
    char byte = text[0];
    if (byte == '\\') {
      if (text.size() >= 2 && text[1] == '\\') {
        taken = 2;
      } else if (text.size() >= 4 && octal(1, '3') && octal(2, '7') && octal(3, '7')) {
        byte = static_cast<char>((text[1] - '0') << 6 | (text[2] - '0') << 3 | (text[3] - '0'));
        taken = 4;
      } else {
        return false;
      }
    }
    out->push_back(byte);
    text.remove_prefix(taken);
  }
  return true;
}

bool ParseEmbedding(std::string_view text, std::string* out) {
  const size_t start = out->size();
  if (AppendEmbeddingOf(text, out)) return true;
  out->resize(start);
  return false;
}

}  // namespace kalamdb
