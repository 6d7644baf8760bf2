// The address of a peer, for the server and for `kalam mcp`.
#pragma once

#include <sys/socket.h>

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace kalamdb {

// An IPv4 or IPv6 address; IPv4-mapped IPv6 counts as IPv4.
struct IpAddress {
  std::array<unsigned char, 16> bytes{};
  uint8_t family = 0;  // 4, 6, or 0: unknown

  static std::optional<IpAddress> Parse(std::string_view text);
  // An entry of X-Forwarded-For, in which some proxies write brackets or a port.
  static std::optional<IpAddress> ParseForwarded(std::string_view entry);
  static IpAddress FromSockaddr(const sockaddr_storage& address);
  [[nodiscard]] bool known() const { return family != 0; }
  [[nodiscard]] bool loopback() const;
  [[nodiscard]] std::string ToString() const;  // empty when unknown
  // Addresses of the same network count as one client for limits and bans, because an IPv6 client
  // owns a whole /64.
  [[nodiscard]] IpAddress Network() const;
  friend bool operator==(const IpAddress& a, const IpAddress& b) = default;
};

// Whether the host of a URL or of a listener is this machine: "localhost" or a loopback address.
bool IsLoopbackHost(std::string_view host);

// "host:port" as a URL has it: an IPv6 address gets brackets, unless it has them.
std::string HostAndPort(std::string_view host, uint16_t port);

struct IpAddressHash {
  size_t operator()(const IpAddress& a) const;
};

}  // namespace kalamdb
