// Counts, cuts and writes UTF-8 text by its characters. Only WellFormedBytes checks that it is valid.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>

namespace kalamdb {

inline bool BeginsCharacter(char byte) { return (byte & 0xc0) != 0x80; }

// The bytes of the character at the front of `text`, which is not empty. 0: it is not well-formed
// (RFC 3629: no overlong forms, no surrogates, at most U+10FFFF).
inline size_t WellFormedBytes(std::string_view text) {
  const auto lead = static_cast<unsigned char>(text[0]);
  if (lead < 0x80) return 1;
  const size_t n = lead < 0xe0 ? 2 : lead < 0xf0 ? 3 : 4;
  if (lead < 0xc2 || lead > 0xf4 || n > text.size()) return 0;
  for (size_t i = 1; i < n; ++i) {
    if (BeginsCharacter(text[i])) return 0;
  }
  const auto second = static_cast<unsigned char>(text[1]);
  const bool overlong = (lead == 0xe0 && second < 0xa0) || (lead == 0xf0 && second < 0x90);
  const bool unassignable = (lead == 0xed && second > 0x9f) || (lead == 0xf4 && second > 0x8f);
  return overlong || unassignable ? 0 : n;
}

inline size_t CountCharacters(std::string_view text) {
  return static_cast<size_t>(std::ranges::count_if(text, BeginsCharacter));
}

// The longest beginning of `text` that has at most `bytes` and does not end within a character.
inline std::string_view CutAtCharacter(std::string_view text, size_t bytes) {
  while (bytes > 0 && bytes < text.size() && !BeginsCharacter(text[bytes])) --bytes;
  return text.substr(0, bytes);
}

// Appends the code point `c`.
inline void AppendUtf8(std::string* out, uint32_t c) {
  auto put = [&](uint32_t byte) { out->push_back(static_cast<char>(byte)); };
  if (c < 0x80) {
    put(c);
  } else if (c < 0x800) {
    put(0xC0 | c >> 6);
    put(0x80 | (c & 0x3F));
  } else if (c < 0x10000) {
    put(0xE0 | c >> 12);
    put(0x80 | (c >> 6 & 0x3F));
    put(0x80 | (c & 0x3F));
  } else {
    put(0xF0 | c >> 18);
    put(0x80 | (c >> 12 & 0x3F));
    put(0x80 | (c >> 6 & 0x3F));
    put(0x80 | (c & 0x3F));
  }
}

}  // namespace kalamdb
