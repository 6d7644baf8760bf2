// Counts and cuts UTF-8 text by its characters, without checking that it is valid.
#pragma once

#include <algorithm>
#include <string_view>

namespace kalamdb {

inline bool BeginsCharacter(char byte) { return (byte & 0xc0) != 0x80; }

inline size_t CountCharacters(std::string_view text) {
  return static_cast<size_t>(std::ranges::count_if(text, BeginsCharacter));
}

// The longest beginning of `text` that has at most `bytes` and does not end within a character.
inline std::string_view CutAtCharacter(std::string_view text, size_t bytes) {
  while (bytes > 0 && bytes < text.size() && !BeginsCharacter(text[bytes])) --bytes;
  return text.substr(0, bytes);
}

}  // namespace kalamdb
