// Functions of text, counted in characters as PostgreSQL counts them: lengths, parts, case, search
// and replacement.
#include <map>
#include <numeric>
#include <string>
#include <utility>
#include <vector>

#include "expr/scalar.h"
#include "expr/text_search.h"
#include "expr/utf8.h"

namespace kalamdb::expr {
namespace {

constexpr uint64_t kUnitsPerLookup = 16;

Datum Upper(const ScalarCall& call, Args a) {
  std::string out;
  out.reserve(a[0].text().size());
  AppendUpper(&out, a[0].text());
  return call.Copy(out);
}
Datum Lower(const ScalarCall& call, Args a) {
  std::string out;
  out.reserve(a[0].text().size());
  AppendLower(&out, a[0].text());
  return call.Copy(out);
}
Datum InitCap(const ScalarCall& call, Args a) {
  std::string out;
  bool inside = false;
  for (std::string_view s = a[0].text(); !s.empty();) {
    size_t n = 0;
    const uint32_t c = DecodeChar(s, &n);
    if (n == 1 && c >= 0x80) {
      out.push_back(s[0]);
      inside = false;
    } else {
      AppendUtf8(&out, inside ? ToLower(c) : ToUpper(c));
      inside = IsAlphanumeric(c);
    }
    s.remove_prefix(n);
  }
  return call.Copy(out);
}

Datum CharLength(const ScalarCall& call, Args a) { return call.Int(CountChars(a[0].text())); }
Datum OctetLength(const ScalarCall& call, Args a) {
  return call.Int(static_cast<int64_t>(a[0].text().size()));
}
Datum BitLength(const ScalarCall& call, Args a) {
  return call.Int(static_cast<int64_t>(a[0].text().size()) * 8);
}

// Characters [from, to) counted from 1, clipped to the text.
std::string_view Slice(std::string_view s, int64_t from, int64_t to) {
  from = std::max<int64_t>(from, 1);
  if (to <= from) return {};
  const int64_t count = to - from;
  if (IsAscii(s)) {
    if (static_cast<uint64_t>(from - 1) >= s.size()) return {};
    return s.substr(static_cast<size_t>(from - 1), static_cast<size_t>(count));
  }
  s.remove_prefix(CharOffset(s, from - 1));
  return s.substr(0, CharOffset(s, count));
}

Datum SubstrFrom(const ScalarCall& call, Args a) {
  return call.View(Slice(a[0].text(), a[1].i, INT64_MAX));
}
Datum SubstrFor(const ScalarCall& call, Args a) {
  if (a[2].i < 0) return call.Fail("negative substring length not allowed");
  int64_t to = 0;
  if (__builtin_add_overflow(a[1].i, a[2].i, &to)) to = INT64_MAX;
  return call.View(Slice(a[0].text(), a[1].i, to));
}
Datum BytesFrom(const ScalarCall& call, Args a) {
  const auto skip = static_cast<uint64_t>(std::max<int64_t>(a[1].i, 1) - 1);
  return call.View(a[0].text().substr(std::min<uint64_t>(skip, a[0].s.size)));
}
Datum BytesFor(const ScalarCall& call, Args a) {
  if (a[2].i < 0) return call.Fail("negative substring length not allowed");
  int64_t end = 0;  // behind the last byte, counted from 1
  if (__builtin_add_overflow(a[1].i, a[2].i, &end)) end = INT64_MAX;
  const int64_t from = std::max<int64_t>(a[1].i, 1);
  const std::string_view rest = BytesFrom(call, a).text();
  return call.View(rest.substr(0, static_cast<size_t>(end > from ? end - from : 0)));
}
// A negative count leaves out as many at the other end.
Datum Left(const ScalarCall& call, Args a) {
  int64_t n = a[1].i;
  if (n < 0) n = std::max<int64_t>(0, CountChars(a[0].text()) + n);
  return call.View(a[0].text().substr(0, CharOffset(a[0].text(), n)));
}
Datum Right(const ScalarCall& call, Args a) {
  const int64_t length = CountChars(a[0].text());
  const int64_t skip =
      a[1].i < 0 ? (a[1].i < -length ? length : -a[1].i) : std::max<int64_t>(0, length - a[1].i);
  return call.View(a[0].text().substr(CharOffset(a[0].text(), skip)));
}

Datum Position(const ScalarCall& call, Args a) {
  const size_t at = Find(a[0].text(), a[1].text());
  if (at == std::string_view::npos) return call.Int(0);
  return call.Int(CountChars(a[0].text().substr(0, at)) + 1);
}
Datum StartsWith(const ScalarCall&, Args a) {
  return Datum::Bool(a[0].text().starts_with(a[1].text()));
}
Datum EndsWith(const ScalarCall&, Args a) {
  return Datum::Bool(a[0].text().ends_with(a[1].text()));
}
Datum Contains(const ScalarCall&, Args a) {
  return Datum::Bool(Find(a[0].text(), a[1].text()) != std::string_view::npos);
}

Datum Replace(const ScalarCall& call, Args a) {
  const std::string_view s = a[0].text(), from = a[1].text(), to = a[2].text();
  if (from.empty()) return call.View(s);
  size_t at = Find(s, from);
  if (at == std::string_view::npos) return call.View(s);
  std::string out;
  size_t start = 0;
  for (; at != std::string_view::npos; at = Find(s, from, start)) {
    if (!MayGrowTo(call.frame, out.size() + (at - start) + to.size())) return call.Null();
    if (!call.frame.Spend(to.size())) return call.Null();
    out.append(s, start, at - start).append(to);
    start = at + from.size();
  }
  out.append(s, start);
  return call.Copy(out);
}

// Replaces single characters; those of `from` without a partner in `to` vanish.
Datum Translate(const ScalarCall& call, Args a) {
  // By code point; a stray byte is one above all of them.
  auto next = [](std::string_view* s, std::string_view* c) {
    size_t bytes = 0;
    const uint32_t code = DecodeChar(*s, &bytes);
    *c = s->substr(0, bytes);
    s->remove_prefix(bytes);
    return bytes == 1 && code >= 0x80 ? code + 0x110000 : code;
  };
  constexpr size_t kBytesPerEntry = 64;
  MemoryClaim memory(call.frame.arena->budget());  // of the map
  // No hash table: a client could choose characters that all fall into one bucket.
  std::map<uint32_t, std::string_view> map;
  std::string_view from = a[1].text(), to = a[2].text(), c;
  while (!from.empty()) {
    const uint32_t key = next(&from, &c);
    const std::string_view target = to.empty() ? to : to.substr(0, CharBytes(to));
    map.emplace(key, target);  // the first of equal keys counts
    to.remove_prefix(target.size());
    if (Status lack = memory.Require(map.size() * kBytesPerEntry); !lack.ok()) {
      call.frame.Fail(std::move(lack));
      return call.Null();
    }
    if (!call.frame.Spend(kUnitsPerLookup)) return call.Null();
  }
  std::string out;
  for (std::string_view s = a[0].text(); !s.empty();) {
    const auto it = map.find(next(&s, &c));
    out.append(it != map.end() ? it->second : c);
    if (!MayGrowTo(call.frame, out.size()) || !call.frame.Spend(kUnitsPerLookup))
      return call.Null();
  }
  return call.Copy(out);
}

Datum Reverse(const ScalarCall& call, Args a) {
  const std::string_view s = a[0].text();
  char* const out = call.Allocate(s.size());
  if (out == nullptr) return call.Null();
  size_t end = s.size();
  for (std::string_view rest = s; !rest.empty();) {
    const size_t n = CharBytes(rest);
    end -= n;
    std::memcpy(out + end, rest.data(), n);
    rest.remove_prefix(n);
  }
  return call.View({out, s.size()});
}

// By characters, of which each text may have 255: every one is compared with every other.
Datum Levenshtein(const ScalarCall& call, Args a) {
  constexpr int64_t kMaxChars = 255;
  const int64_t lengths[] = {CountChars(a[0].text()), CountChars(a[1].text())};
  if (lengths[0] == 0 || lengths[1] == 0) return call.Int(lengths[0] + lengths[1]);
  if (std::max(lengths[0], lengths[1]) > kMaxChars) {
    return call.Fail(
        fmt::format("levenshtein argument exceeds maximum length of {} characters", kMaxChars));
  }
  std::vector<uint32_t> x, y;
  for (const auto& [text, chars] : {std::pair{a[0].text(), &x}, std::pair{a[1].text(), &y}}) {
    for (std::string_view rest = text; !rest.empty();) {
      size_t bytes = 0;
      chars->push_back(DecodeChar(rest, &bytes));
      rest.remove_prefix(bytes);
    }
  }
  if (!call.frame.Spend(x.size() * y.size())) return call.Null();
  std::vector<int64_t> distance(y.size() + 1);  // from the part of x so far to each part of y
  std::iota(distance.begin(), distance.end(), 0);
  for (size_t i = 0; i < x.size(); ++i) {
    int64_t diagonal = std::exchange(distance[0], static_cast<int64_t>(i) + 1);
    for (size_t k = 0; k < y.size(); ++k) {
      const int64_t replaced = diagonal + (x[i] == y[k] ? 0 : 1);
      diagonal = distance[k + 1];
      distance[k + 1] = std::min({replaced, diagonal + 1, distance[k] + 1});
    }
  }
  return call.Int(distance.back());
}

// OVERLAY(s PLACING new FROM start [FOR count]).
Datum OverlayFor(const ScalarCall& call, Args a) {
  const std::string_view s = a[0].text(), placed = a[1].text();
  const int64_t start = a[2].i;
  const int64_t count = a.size() > 3 ? a[3].i : CountChars(placed);
  if (start <= 0) return call.Fail("negative substring length not allowed");
  int64_t rest = 0;
  if (__builtin_add_overflow(start, count, &rest) || rest > INT32_MAX) {
    return call.Fail("integer out of range", Reason::kOutOfRange);
  }
  std::string out(Slice(s, 1, start));
  out.append(placed).append(Slice(s, rest, INT64_MAX));
  return call.Copy(out);
}

Datum SplitPart(const ScalarCall& call, Args a) {
  const std::string_view s = a[0].text(), separator = a[1].text();
  int64_t field = a[2].i;
  if (field == 0) return call.Fail("field position must not be zero", Reason::kFieldPosition);
  if (separator.empty()) return call.View(field == 1 || field == -1 ? s : std::string_view());
  if (field < 0) {
    int64_t fields = 1;
    for (size_t at = Find(s, separator); at != std::string_view::npos;
         at = Find(s, separator, at + separator.size())) {
      ++fields;
    }
    if (field < -fields) return call.View({});
    field += fields + 1;
  }
  size_t start = 0;
  while (--field > 0) {
    const size_t at = Find(s, separator, start);
    if (at == std::string_view::npos) return call.View({});
    start = at + separator.size();
  }
  const size_t end = Find(s, separator, start);
  return call.View(s.substr(start, end == std::string_view::npos ? end : end - start));
}

// NULLs are skipped.
Datum Concat(const ScalarCall& call, Args a) {
  std::string out;
  for (const Datum& d : a) {
    if (!d.null) AppendPrinted(&out, d);
    if (!MayGrowTo(call.frame, out.size())) return call.Null();
  }
  return call.Copy(out);
}
Datum ConcatWs(const ScalarCall& call, Args a) {
  if (a[0].null) return call.Null();
  std::string out;
  bool first = true;
  for (const Datum& d : a.subspan(1)) {
    if (d.null) continue;
    if (!first) out.append(a[0].text());
    first = false;
    AppendPrinted(&out, d);
    if (!MayGrowTo(call.frame, out.size())) return call.Null();
  }
  return call.Copy(out);
}
Datum Join(const ScalarCall& call, Args a) {
  const std::string_view x = a[0].text(), y = a[1].text();
  char* const out = call.Allocate(x.size() + y.size());
  if (out == nullptr) return call.Null();
  std::copy(x.begin(), x.end(), out);
  std::copy(y.begin(), y.end(), out + x.size());
  return call.View({out, x.size() + y.size()});
}

constexpr Overload kTextFunctions[] = {
    {"upper", "t", 't', kPlain, Upper},
    {"lower", "t", 't', kPlain, Lower},
    {"initcap", "t", 't', kPlain, InitCap},
    {"length", "t", 'i', kPlain, CharLength},
    {"length", "b", 'i', kPlain, OctetLength},
    {"char_length", "t", 'i', kPlain, CharLength},
    {"character_length", "t", 'i', kPlain, CharLength},
    {"octet_length", "t", 'i', kPlain, OctetLength},
    {"octet_length", "b", 'i', kPlain, OctetLength},
    {"bit_length", "t", 'i', kPlain, BitLength},
    {"bit_length", "b", 'i', kPlain, BitLength},
    {"substr", "ti", 't', kPlain, SubstrFrom},
    {"substr", "tii", 't', kPlain, SubstrFor},
    {"substring", "ti", 't', kPlain, SubstrFrom},
    {"substring", "tii", 't', kPlain, SubstrFor},
    {"substr", "bi", 'b', kPlain, BytesFrom},
    {"substr", "bii", 'b', kPlain, BytesFor},
    {"substring", "bi", 'b', kPlain, BytesFrom},
    {"substring", "bii", 'b', kPlain, BytesFor},
    {"left", "ti", 't', kPlain, Left},
    {"right", "ti", 't', kPlain, Right},
    {"strpos", "tt", 'i', kPlain, Position},
    {"position", "tt", 'i', kPlain, Position},
    {"starts_with", "tt", 'o', kPlain, StartsWith},
    {"ends_with", "tt", 'o', kPlain, EndsWith},
    {"contains", "tt", 'o', kPlain, Contains},
    {"replace", "ttt", 't', kPlain, Replace},
    {"translate", "ttt", 't', kPlain, Translate},
    {"reverse", "t", 't', kPlain, Reverse},
    {"levenshtein", "tt", 'i', kPlain, Levenshtein},
    {"overlay", "tti", 't', kPlain, OverlayFor},
    {"overlay", "ttii", 't', kPlain, OverlayFor},
    {"split_part", "tti", 't', kPlain, SplitPart},
    {"concat", "aa*", 't', kTakesNull, Concat},
    {"concat_ws", "taa*", 't', kTakesNull, ConcatWs},
    {"||", "tt", 't', kPlain, Join},
    {"||", "bb", 'b', kPlain, Join},
};

}  // namespace

std::span<const Overload> TextFunctions() { return kTextFunctions; }

}  // namespace kalamdb::expr
