#include "config/ip_range.h"

#include <algorithm>

#include "base/whole_number.h"

namespace kalamdb::config {

namespace {

constexpr int kMappedPrefix = 96;

// The address as one of IPv6.
std::array<unsigned char, 16> Mapped(const IpAddress& address) {
  if (address.family != 4) return address.bytes;
  std::array<unsigned char, 16> mapped = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff};
  std::copy_n(address.bytes.begin(), 4, mapped.begin() + kMappedPrefix / 8);
  return mapped;
}

}  // namespace

std::optional<IpRange> IpRange::Parse(std::string_view text) {
  const size_t slash = text.find('/');
  const std::optional<IpAddress> base = IpAddress::Parse(text.substr(0, slash));
  if (!base) return std::nullopt;
  IpRange range;
  range.base_ = Mapped(*base);
  if (slash != std::string_view::npos) {
    // The prefix counts the bits of the address as it is written.
    const int skipped = text.contains(':') ? 0 : kMappedPrefix;
    const int prefix = ParseWhole<int>(text.substr(slash + 1)).value_or(-1);
    if (prefix < 0 || prefix > 128 - skipped) return std::nullopt;
    range.prefix_ = skipped + prefix;
  }
  return range;
}

bool IpRange::Contains(const IpAddress& address) const {
  if (!address.known()) return false;
  const std::array<unsigned char, 16> bytes = Mapped(address);
  const auto whole = static_cast<size_t>(prefix_ / 8);
  if (!std::equal(bytes.begin(), bytes.begin() + whole, base_.begin())) return false;
  const int rest = prefix_ % 8;
  if (rest == 0) return true;
  const int mask = 0xff << (8 - rest);
  return ((bytes[whole] ^ base_[whole]) & mask) == 0;
}

}  // namespace kalamdb::config
