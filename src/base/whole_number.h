// Reads a text that is exactly one integer.
#pragma once

#include <charconv>
#include <concepts>
#include <optional>
#include <string_view>

namespace kalamdb {

// None unless all of `text` is a number that fits into T. A signed T allows a minus; nothing allows
// a plus or white space.
template <std::integral T>
std::optional<T> ParseWhole(std::string_view text, int base = 10) {
  T value = 0;
  const char* const end = text.data() + text.size();
  const auto [stop, error] = std::from_chars(text.data(), end, value, base);
  return error == std::errc() && stop == end ? std::optional(value) : std::nullopt;
}

}  // namespace kalamdb
