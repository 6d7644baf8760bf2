#include "net/byte_range.h"

#include <algorithm>
#include <charconv>

#include "net/request.h"

namespace kalamdb::net {
namespace {

// A number that is too large counts as beyond the end of every file.
std::optional<uint64_t> RangeNumber(std::string_view digits) {
  uint64_t number = UINT64_MAX;
  const char* const end = digits.data() + digits.size();
  if (digits.empty() || std::from_chars(digits.data(), end, number).ptr != end) return std::nullopt;
  return number;
}

}  // namespace

std::optional<ByteRange> ParseByteRange(std::string_view header, uint64_t size) {
  constexpr std::string_view kUnit = "bytes=";
  if (!StartsWithIgnoreCase(header, kUnit)) return std::nullopt;
  const std::string_view range = TrimBlanks(header.substr(kUnit.size()));
  const size_t dash = range.find('-');
  if (dash == std::string_view::npos) return std::nullopt;
  const std::optional<uint64_t> first = RangeNumber(range.substr(0, dash));
  const std::optional<uint64_t> last =
      dash != 0 && dash + 1 == range.size() ? UINT64_MAX : RangeNumber(range.substr(dash + 1));
  if (!last) return std::nullopt;
  if (dash == 0) return ByteRange{size - std::min(*last, size), std::min(*last, size)};
  if (!first || *first > *last) return std::nullopt;
  if (*first >= size) return ByteRange{};
  return ByteRange{*first, std::min(*last, size - 1) - *first + 1};
}

}  // namespace kalamdb::net
