// Functions that pad, trim and repeat text.
#include <array>
#include <string>

#include "expr/scalar.h"
#include "expr/utf8.h"

namespace kalamdb::expr {
namespace {

Datum Pad(const ScalarCall& call, Args a, bool left) {
  const std::string_view s = a[0].text();
  const std::string_view fill = a.size() > 2 ? a[2].text() : std::string_view(" ");
  const int64_t width = std::max<int64_t>(0, a[1].i);
  const int64_t length = CountChars(s);
  if (length >= width || fill.empty()) return call.View(s.substr(0, CharOffset(s, width)));
  if (width > static_cast<int64_t>(kMaxTextBytes)) return call.TooLong();
  // Repeats the padding as often as it fits, then adds a prefix of it.
  const int64_t missing = width - length, chars = CountChars(fill);
  const size_t times = static_cast<size_t>(missing / chars);
  const std::string_view rest = fill.substr(0, CharOffset(fill, missing % chars));
  const size_t padding = times * fill.size() + rest.size();
  char* const out = call.Allocate(padding + s.size());
  if (out == nullptr) return call.Null();
  char* at = left ? out : std::copy(s.begin(), s.end(), out);
  for (size_t i = 0; i < times; ++i) at = std::copy(fill.begin(), fill.end(), at);
  at = std::copy(rest.begin(), rest.end(), at);
  if (left) std::copy(s.begin(), s.end(), at);
  return call.View({out, padding + s.size()});
}
Datum LeftPad(const ScalarCall& call, Args a) { return Pad(call, a, true); }
Datum RightPad(const ScalarCall& call, Args a) { return Pad(call, a, false); }

Datum Repeat(const ScalarCall& call, Args a) {
  const std::string_view s = a[0].text();
  if (a[1].i <= 0 || s.empty()) return call.View({});
  if (static_cast<uint64_t>(a[1].i) > kMaxTextBytes / s.size()) {
    return call.TooLong();
  }
  const size_t size = s.size() * static_cast<size_t>(a[1].i);
  char* const out = call.Allocate(size);
  if (out == nullptr) return call.Null();
  std::memcpy(out, s.data(), s.size());
  for (size_t at = s.size(); at < size; at *= 2)
    std::memcpy(out + at, out, std::min(at, size - at));
  return call.View({out, size});
}

// The characters that a trim takes away.
class TrimSet {
 public:
  TrimSet(std::string_view chars, EvalFrame& frame) : chars_(chars), frame_(frame) {
    for (const char c : chars) single_[static_cast<unsigned char>(c)] = true;
  }
  // Also false when that would be too much work.
  [[nodiscard]] bool Has(std::string_view c) const {
    const auto lead = static_cast<unsigned char>(c[0]);
    if (lead < 0x80 || !single_[lead]) return single_[lead];
    if (!frame_.Spend(chars_.size())) return false;
    for (std::string_view rest = chars_; !rest.empty();) {
      const size_t n = CharBytes(rest);
      if (rest.substr(0, n) == c) return true;
      rest.remove_prefix(n);
    }
    return false;
  }

 private:
  std::string_view chars_;
  EvalFrame& frame_;
  std::array<bool, 256> single_{};  // by first byte; decides alone for ASCII
};

Datum TrimEnds(const ScalarCall& call, Args a, bool front, bool back) {
  std::string_view s = a[0].text();
  const TrimSet set(a.size() > 1 ? a[1].text() : std::string_view(" "), call.frame);
  while (front && !s.empty()) {
    const size_t n = CharBytes(s);
    if (!set.Has(s.substr(0, n))) break;
    s.remove_prefix(n);
  }
  while (back && !s.empty()) {
    // The last character starts at most three bytes before the last byte.
    size_t n = 1;
    for (size_t back_off = std::min<size_t>(4, s.size()); back_off > 1; --back_off) {
      if (CharBytes(s.substr(s.size() - back_off)) == back_off) {
        n = back_off;
        break;
      }
    }
    if (!set.Has(s.substr(s.size() - n))) break;
    s.remove_suffix(n);
  }
  return call.View(s);
}
Datum TrimBoth(const ScalarCall& call, Args a) { return TrimEnds(call, a, true, true); }
Datum TrimLeft(const ScalarCall& call, Args a) { return TrimEnds(call, a, true, false); }
Datum TrimRight(const ScalarCall& call, Args a) { return TrimEnds(call, a, false, true); }

constexpr Overload kPaddingFunctions[] = {
    {"lpad", "ti", 't', kPlain, LeftPad},    {"lpad", "tit", 't', kPlain, LeftPad},
    {"rpad", "ti", 't', kPlain, RightPad},   {"rpad", "tit", 't', kPlain, RightPad},
    {"repeat", "ti", 't', kPlain, Repeat},   {"trim", "t", 't', kPlain, TrimBoth},
    {"trim", "tt", 't', kPlain, TrimBoth},   {"btrim", "t", 't', kPlain, TrimBoth},
    {"btrim", "tt", 't', kPlain, TrimBoth},  {"ltrim", "t", 't', kPlain, TrimLeft},
    {"ltrim", "tt", 't', kPlain, TrimLeft},  {"rtrim", "t", 't', kPlain, TrimRight},
    {"rtrim", "tt", 't', kPlain, TrimRight},
};

}  // namespace

std::span<const Overload> PaddingFunctions() { return kPaddingFunctions; }

}  // namespace kalamdb::expr
