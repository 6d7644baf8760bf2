// Addresses from and to text.
#include "base/ip_address.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <netinet/in.h>

#include <algorithm>
#include <charconv>
#include <cstring>

#include "base/ascii.h"

namespace kalamdb {

std::optional<IpAddress> IpAddress::Parse(std::string_view text) {
  char buffer[INET6_ADDRSTRLEN];
  if (text.empty() || text.size() >= sizeof buffer) return std::nullopt;
  std::memcpy(buffer, text.data(), text.size());
  buffer[text.size()] = '\0';
  if (std::strlen(buffer) != text.size()) return std::nullopt;
  IpAddress a;
  if (inet_pton(AF_INET, buffer, a.bytes.data()) == 1) {
    a.family = 4;
    return a;
  }
  sockaddr_storage storage{};
  auto* v6 = reinterpret_cast<sockaddr_in6*>(&storage);
  v6->sin6_family = AF_INET6;
  if (inet_pton(AF_INET6, buffer, &v6->sin6_addr) != 1) return std::nullopt;
  return FromSockaddr(storage);
}

std::optional<IpAddress> IpAddress::ParseForwarded(std::string_view entry) {
  entry = Trim(entry);
  if (entry.starts_with('[')) return Parse(entry.substr(1, entry.find(']') - 1));
  const size_t colon = entry.find(':');
  return Parse(colon == entry.rfind(':') ? entry.substr(0, colon) : entry);
}

IpAddress IpAddress::FromSockaddr(const sockaddr_storage& address) {
  IpAddress a;
  if (address.ss_family == AF_INET) {
    a.family = 4;
    std::memcpy(a.bytes.data(), &reinterpret_cast<const sockaddr_in*>(&address)->sin_addr, 4);
  } else if (address.ss_family == AF_INET6) {
    const in6_addr& v6 = reinterpret_cast<const sockaddr_in6*>(&address)->sin6_addr;
    if (IN6_IS_ADDR_V4MAPPED(&v6)) {
      a.family = 4;
      std::memcpy(a.bytes.data(), v6.s6_addr + 12, 4);
    } else {
      a.family = 6;
      std::memcpy(a.bytes.data(), v6.s6_addr, 16);
    }
  }
  return a;
}

bool IpAddress::loopback() const {
  if (family == 4) return bytes[0] == 127;
  if (family != 6) return false;
  for (size_t i = 0; i < 15; ++i) {
    if (bytes[i] != 0) return false;
  }
  return bytes[15] == 1;
}

IpAddress IpAddress::Network() const {
  IpAddress network = *this;
  if (family == 6) std::fill(network.bytes.begin() + 8, network.bytes.end(), 0);
  return network;
}

std::string IpAddress::ToString() const {
  if (!known()) return {};
  if (family == 4) {  // of most requests; inet_ntop takes ten times as long
    char text[INET_ADDRSTRLEN];
    char* end = text;
    for (size_t i = 0; i < 4; ++i) {
      end = std::to_chars(end, end + 3, bytes[i]).ptr;
      *end++ = '.';
    }
    return {text, end - 1};
  }
  char buffer[INET6_ADDRSTRLEN];
  return inet_ntop(AF_INET6, bytes.data(), buffer, sizeof buffer) ? std::string(buffer)
                                                                  : std::string();
}

std::string HostAndPort(std::string_view host, uint16_t port) {
  const bool bare_v6 = host.contains(':') && !host.starts_with('[');
  return bare_v6 ? fmt::format("[{}]:{}", host, port) : fmt::format("{}:{}", host, port);
}

bool IsLoopbackHost(std::string_view host) {
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  const std::optional<IpAddress> address = IpAddress::Parse(host);
  return address ? address->loopback() : AsciiLower(host) == "localhost";
}

size_t IpAddressHash::operator()(const IpAddress& a) const {
  return std::hash<std::string_view>()(
      std::string_view(reinterpret_cast<const char*>(a.bytes.data()), a.family == 4 ? 4 : 16));
}

}  // namespace kalamdb
