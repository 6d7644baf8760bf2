// An IP address or a CIDR block, as in security.trusted_proxy_ranges.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string_view>

#include "base/ip_address.h"

namespace kalamdb::config {

class IpRange {
 public:
  // "10.0.0.0/8", "192.0.2.7", "fd00::/8", "::1". Nothing when the text is neither.
  static std::optional<IpRange> Parse(std::string_view text);
  [[nodiscard]] bool Contains(const IpAddress& address) const;

 private:
  std::array<unsigned char, 16> base_{};  // IPv4 stands in its mapped form
  int prefix_ = 128;                      // bits of base_ that count
};

}  // namespace kalamdb::config
