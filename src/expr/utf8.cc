// UTF-8 by characters and simple case mapping.
#include "expr/utf8.h"

#include <clocale>
#include <cwctype>

#include "base/ascii.h"
#include "base/bytes.h"

namespace kalamdb::expr {
namespace {

// Written once and never freed; null when the C library has no such locale, which leaves ASCII.
locale_t Unicode() {
  static const locale_t locale = newlocale(LC_CTYPE_MASK, "C.UTF-8", nullptr);
  return locale;
}

void AppendMapped(std::string* out, std::string_view s, uint32_t (*map)(uint32_t)) {
  while (!s.empty()) {
    size_t n = 0;
    const uint32_t c = DecodeChar(s, &n);
    if (n == 1 && c >= 0x80) {
      out->push_back(s[0]);  // no character: stays as it is
    } else {
      AppendUtf8(out, map(c));
    }
    s.remove_prefix(n);
  }
}

}  // namespace

uint32_t DecodeChar(std::string_view s, size_t* bytes) {
  const size_t n = CharBytes(s);
  *bytes = n;
  auto at = [&](size_t i) { return static_cast<uint32_t>(static_cast<unsigned char>(s[i])); };
  switch (n) {
    case 2:
      return (at(0) & 0x1F) << 6 | (at(1) & 0x3F);
    case 3:
      return (at(0) & 0x0F) << 12 | (at(1) & 0x3F) << 6 | (at(2) & 0x3F);
    case 4:
      return (at(0) & 0x07) << 18 | (at(1) & 0x3F) << 12 | (at(2) & 0x3F) << 6 | (at(3) & 0x3F);
    default:
      return at(0);
  }
}

bool IsAscii(std::string_view s) {
  uint64_t any = 0;
  for (; s.size() >= sizeof(any); s.remove_prefix(sizeof(any)))
    any |= LoadFixed<uint64_t>(s.data());
  for (const char c : s) any |= static_cast<unsigned char>(c);
  return (any & 0x8080808080808080) == 0;
}

int64_t CountChars(std::string_view s) {
  if (IsAscii(s)) return static_cast<int64_t>(s.size());
  int64_t n = 0;
  for (; !s.empty(); ++n) s.remove_prefix(CharBytes(s));
  return n;
}

size_t CharOffset(std::string_view s, int64_t n) {
  size_t at = 0;
  for (; n > 0 && at < s.size(); --n) at += CharBytes(s.substr(at));
  return at;
}

uint32_t ToUpper(uint32_t c) {
  if (c < 0x80) return static_cast<unsigned char>(AsciiUpper(static_cast<char>(c)));
  return Unicode() == nullptr ? c : static_cast<uint32_t>(towupper_l(c, Unicode()));
}
uint32_t ToLower(uint32_t c) {
  if (c < 0x80) return static_cast<unsigned char>(AsciiLower(static_cast<char>(c)));
  return Unicode() == nullptr ? c : static_cast<uint32_t>(towlower_l(c, Unicode()));
}
bool IsCombiningMark(uint32_t code_point) {
  if (Unicode() == nullptr) return false;
  static const wctype_t combining = wctype_l("combining", Unicode());
  return iswctype_l(code_point, combining, Unicode()) != 0;
}

bool IsAlphanumeric(uint32_t c) {
  if (c < 0x80) {
    const char l = AsciiLower(static_cast<char>(c));
    return (l >= 'a' && l <= 'z') || (l >= '0' && l <= '9');
  }
  return Unicode() != nullptr && iswalnum_l(c, Unicode()) != 0;
}

void AppendUpper(std::string* out, std::string_view s) {
  if (!IsAscii(s)) return AppendMapped(out, s, ToUpper);
  for (const char c : s) out->push_back(AsciiUpper(c));
}
void AppendLower(std::string* out, std::string_view s) {
  if (!IsAscii(s)) return AppendMapped(out, s, ToLower);
  for (const char c : s) out->push_back(AsciiLower(c));
}

}  // namespace kalamdb::expr
