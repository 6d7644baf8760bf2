// Finds where a run of ordinary ASCII ends, eight bytes at a time.
#pragma once

#include <cstdint>
#include <cstring>
#include <string_view>

namespace kalamdb {

// How many bytes at the start of `text` are from 0x20 to 0x7F and none of `kStops`.
template <char... kStops>
size_t AsciiRunLength(std::string_view text) {
  constexpr uint64_t kOnes = 0x0101010101010101;
  size_t at = 0;
  for (uint64_t word; text.size() - at >= sizeof word; at += sizeof word) {
    std::memcpy(&word, text.data() + at, sizeof word);
    // Each subtraction sets the highest bit of a byte that is too small for it.
    const uint64_t marks =
        ((word | (word - kOnes * ' ')) | ... | ((word ^ kOnes * kStops) - kOnes));
    if ((marks & kOnes * 0x80) != 0) break;
  }
  while (at < text.size() && static_cast<signed char>(text[at]) >= ' ' &&
         (... && (text[at] != kStops))) {
    ++at;
  }
  return at;
}

}  // namespace kalamdb
