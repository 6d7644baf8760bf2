// Characters and their codes, hexadecimal, base64, quoting, FORMAT.
#include <string>

#include "base/ascii.h"
#include "base/bytes.h"
#include "expr/identifier.h"
#include "expr/scalar.h"
#include "expr/utf8.h"

namespace kalamdb::expr {
namespace {

Datum Ascii(const ScalarCall& call, Args a) {
  size_t n = 0;
  return call.Int(a[0].text().empty() ? 0 : DecodeChar(a[0].text(), &n));
}
Datum Chr(const ScalarCall& call, Args a) {
  const int64_t c = a[0].i;
  if (c == 0) return call.Fail("null character not permitted");
  if (c < 0) return call.Fail("character number must be positive");
  if (c > 0x10FFFF || (c >= 0xD800 && c <= 0xDFFF)) {
    return call.Fail(fmt::format("requested character not valid for encoding: {}", c));
  }
  std::string out;
  AppendUtf8(&out, static_cast<uint32_t>(c));
  return call.Copy(out);
}
Datum ToHex(const ScalarCall& call, Args a) {
  const bool wide = a[0].kind == TypeKind::kBigInt;
  const uint64_t v = wide ? static_cast<uint64_t>(a[0].i) : static_cast<uint32_t>(a[0].i);
  return call.Copy(fmt::format("{:x}", v));
}

constexpr size_t kBytesOfBase64Line = 57;  // 76 characters

std::string EncodeBase64(std::string_view in) {
  std::string out;
  for (size_t i = 0; i < in.size(); i += kBytesOfBase64Line) {
    if (i != 0) out.push_back('\n');
    out += Base64Encode(in.substr(i, kBytesOfBase64Line));
  }
  return out;
}
bool DecodeBase64(std::string_view in, std::string* out) {
  std::string digits(in);
  std::erase_if(digits, [](char c) { return c == ' ' || c == '\n' || c == '\r' || c == '\t'; });
  std::optional<std::string> bytes = Base64Decode(digits);
  if (bytes) *out = std::move(*bytes);
  return bytes.has_value();
}

Datum Encode(const ScalarCall& call, Args a) {
  const std::string_view in = a[0].text(), format = a[1].text();
  if (in.size() > kMaxTextBytes / 4) return call.TooLong();
  if (EqualsIgnoreCase(format, "hex")) return call.Copy(HexEncode(in));
  if (EqualsIgnoreCase(format, "base64")) return call.Copy(EncodeBase64(in));
  if (!EqualsIgnoreCase(format, "escape"))
    return call.Fail(fmt::format("unrecognized encoding: \"{}\"", format));
  std::string out;
  for (const char c : in) {
    const auto b = static_cast<unsigned char>(c);
    if (b == 0 || b >= 0x80) {
      out += fmt::format("\\{:03o}", b);
    } else if (c == '\\') {
      out += "\\\\";
    } else {
      out.push_back(c);
    }
  }
  return call.Copy(out);
}

Datum Decode(const ScalarCall& call, Args a) {
  const std::string_view in = a[0].text(), format = a[1].text();
  std::string out;
  if (EqualsIgnoreCase(format, "hex")) {
    int high = -1;
    for (const char c : in) {
      if (c == ' ' || c == '\n' || c == '\r' || c == '\t') continue;
      const int digit = HexDigit(c);
      if (digit < 0) return call.Fail(fmt::format("invalid hexadecimal digit: \"{}\"", c));
      if (high < 0) {
        high = digit;
      } else {
        out.push_back(static_cast<char>(high << 4 | digit));
        high = -1;
      }
    }
    if (high >= 0) return call.Fail("invalid hexadecimal data: odd number of digits");
    return call.Copy(out);
  }
  if (EqualsIgnoreCase(format, "base64")) {
    if (!DecodeBase64(in, &out)) return call.Fail("invalid base64 end sequence");
    return call.Copy(out);
  }
  if (!EqualsIgnoreCase(format, "escape"))
    return call.Fail(fmt::format("unrecognized encoding: \"{}\"", format));
  for (size_t i = 0; i < in.size(); ++i) {
    if (in[i] != '\\') {
      out.push_back(in[i]);
    } else if (i + 1 < in.size() && in[i + 1] == '\\') {
      out.push_back('\\');
      ++i;
    } else {
      int v = 0;
      for (size_t k = 1; k <= 3; ++k) {
        if (i + k >= in.size() || in[i + k] < '0' || in[i + k] > '7') {
          return call.Fail("invalid input syntax for type bytea", Reason::kInvalidText);
        }
        v = v * 8 + (in[i + k] - '0');
      }
      if (v > 255) return call.Fail("invalid input syntax for type bytea", Reason::kInvalidText);
      out.push_back(static_cast<char>(v));
      i += 3;
    }
  }
  return call.Copy(out);
}

// With a backslash in it, in the notation that gives backslashes a meaning.
std::string QuotedText(std::string_view s) {
  if (!s.contains('\\')) return Quoted(s, '\'');
  std::string doubled;
  for (const char c : s) doubled.append(c == '\\' ? 2 : 1, c);
  return "E" + Quoted(doubled, '\'');
}
Datum QuoteLiteral(const ScalarCall& call, Args a) { return call.Copy(QuotedText(a[0].text())); }
Datum QuoteIdent(const ScalarCall& call, Args a) { return call.Copy(QuoteIfNeeded(a[0].text())); }

// One % of a format: %[position$][-][width]type, where the width may be *, an argument.
struct Specifier {
  std::optional<size_t> position;  // none: the next argument
  bool left = false;
  int64_t width = 0;
  bool width_given = false;  // as an argument
  char type = '\0';
};

// Reads what follows a %; false when it ends too early.
bool ReadSpecifier(std::string_view* f, Specifier* out) {
  const auto number = [&] {
    int64_t n = 0;
    while (!f->empty() && IsDigit((*f)[0]) && n <= INT32_MAX) {
      n = n * 10 + ((*f)[0] - '0');
      f->remove_prefix(1);
    }
    return n;
  };
  const std::string_view start = *f;
  const int64_t first = number();
  if (f->size() != start.size() && f->starts_with('$')) {
    f->remove_prefix(1);
    out->position = static_cast<size_t>(first);
  } else {
    *f = start;
  }
  for (; f->starts_with('-'); f->remove_prefix(1)) out->left = true;
  if (f->starts_with('*')) {
    out->width_given = true;
    f->remove_prefix(1);
  } else {
    out->width = number();
  }
  if (f->empty()) return false;
  out->type = (*f)[0];
  f->remove_prefix(1);
  return true;
}

Datum Format(const ScalarCall& call, Args a) {
  if (a[0].null) return call.Null();
  std::string out;
  size_t next = 1;
  for (std::string_view f = a[0].text(); !f.empty();) {
    const size_t plain = std::min(f.find('%'), f.size());
    out += f.substr(0, plain);
    if (!MayGrowTo(call.frame, out.size())) return call.Null();
    f.remove_prefix(plain);
    if (f.empty()) break;
    f.remove_prefix(1);
    if (f.starts_with('%')) {
      out.push_back('%');
      f.remove_prefix(1);
      continue;
    }
    Specifier s;
    if (!ReadSpecifier(&f, &s)) return call.Fail("unterminated format() type specifier");
    if (s.position == 0U) {
      return call.Fail("format specifies argument 0, but arguments are numbered from 1");
    }
    if (s.width_given) {
      if (next >= a.size()) return call.Fail("too few arguments for format()");
      const Datum& width = a[next++];
      if (!width.null && !IsInteger(width.kind)) return call.Fail("a width is a whole number");
      s.width = width.null ? 0 : width.i;
      if (s.width < 0) {
        s.left = true;
        s.width = -std::max<int64_t>(s.width, -INT32_MAX);
      }
    }
    next = s.position.value_or(next);
    if (next >= a.size()) return call.Fail("too few arguments for format()");
    const Datum& d = a[next++];
    std::string text, value;
    if (!d.null) AppendPrinted(&text, d);
    if (s.type == 's') {
      value = std::move(text);
    } else if (s.type == 'I') {
      if (d.null) return call.Fail("null values cannot be formatted as an SQL identifier");
      value = QuoteIfNeeded(text);
    } else if (s.type == 'L') {
      if (d.null) {
        value = "NULL";
      } else {
        value = QuotedText(text);
      }
    } else {
      return call.Fail(fmt::format("unrecognized format() type specifier \"{}\"", s.type));
    }
    const int64_t missing = std::max<int64_t>(s.width - CountChars(value), 0);
    const uint64_t added = value.size() + static_cast<uint64_t>(missing);
    if (!MayGrowTo(call.frame, out.size() + added) || !call.frame.Spend(added)) return call.Null();
    if (!s.left) out.append(static_cast<size_t>(missing), ' ');
    out += value;
    if (s.left) out.append(static_cast<size_t>(missing), ' ');
  }
  return call.Copy(out);
}

// The text of a cast to DECIMAL(p, s).
template <bool try_cast>
Datum DecimalText(const ScalarCall& call, Args a) {
  const DataType to = DataType::Decimal(static_cast<uint8_t>(a[1].i), static_cast<uint8_t>(a[2].i));
  const Result<Datum> cast = CastDatum(a[0], to, call.frame.arena);
  if (!cast.ok()) {
    if (!try_cast) call.frame.Fail(cast.status());
    return call.Null();
  }
  std::string text;
  AppendText(&text, *cast);
  return call.Copy(text);
}

constexpr Overload kEncodingFunctions[] = {
    // For the analytical engine, whose own function rounds what is written with an exponent.
    {".decimal", "aii", 't', kPlain, DecimalText<false>},
    {".try_decimal", "aii", 't', kPlain, DecimalText<true>},
    {"ascii", "t", 'i', kPlain, Ascii},
    {"chr", "i", 't', kPlain, Chr},
    {"to_hex", "l", 't', kPlain, ToHex},
    {"encode", "bt", 't', kPlain, Encode},
    {"encode", "xt", 't', kPlain, Encode},
    {"decode", "tt", 'b', kPlain, Decode},
    {"quote_literal", "t", 't', kPlain, QuoteLiteral},
    {"quote_ident", "t", 't', kPlain, QuoteIdent},
    {"format", "ta*", 't', kTakesNull, Format},
};

}  // namespace

std::span<const Overload> EncodingFunctions() { return kEncodingFunctions; }

}  // namespace kalamdb::expr
