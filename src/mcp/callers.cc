// Addresses are handled in their IPv6 form, into which IPv4 addresses are mapped.
#include "mcp/callers.h"

#include <arpa/inet.h>
#include <netinet/in.h>

#include <algorithm>
#include <cstring>

#include "client/text.h"

namespace kalamdb::mcp {
namespace {

constexpr size_t kMappedPrefixBytes = 12;

in6_addr MappedAddress(const in_addr& v4) {
  in6_addr address{};
  address.s6_addr[10] = address.s6_addr[11] = 0xff;
  std::memcpy(address.s6_addr + kMappedPrefixBytes, &v4, sizeof v4);
  return address;
}

CallerAddress CallerAt(in6_addr address) {
  char text[INET6_ADDRSTRLEN] = "";
  if (IN6_IS_ADDR_V4MAPPED(&address)) {
    inet_ntop(AF_INET, address.s6_addr + kMappedPrefixBytes, text, sizeof text);
    return {text, text, address.s6_addr[kMappedPrefixBytes] == 127};
  }
  CallerAddress caller;
  caller.loopback = IN6_IS_ADDR_LOOPBACK(&address);
  inet_ntop(AF_INET6, &address, text, sizeof text);
  caller.text = text;
  std::memset(address.s6_addr + 8, 0, 8);
  inet_ntop(AF_INET6, &address, text, sizeof text);
  caller.network = text;
  return caller;
}

}  // namespace

CallerAddress CallerAddress::Of(const sockaddr_storage& peer) {
  return CallerAt(peer.ss_family == AF_INET
                      ? MappedAddress(reinterpret_cast<const sockaddr_in*>(&peer)->sin_addr)
                      : reinterpret_cast<const sockaddr_in6*>(&peer)->sin6_addr);
}

CallerAddress CallerAddress::Behind(std::string_view forwarded_for) const {
  if (!loopback) return *this;
  const std::string last(client::Trim(forwarded_for.substr(forwarded_for.rfind(',') + 1)));
  if (in_addr v4{}; inet_pton(AF_INET, last.c_str(), &v4) == 1) return CallerAt(MappedAddress(v4));
  if (in6_addr v6{}; inet_pton(AF_INET6, last.c_str(), &v6) == 1) return CallerAt(v6);
  return *this;
}

bool TokenThrottle::Allows(const std::string& network) const {
  const std::lock_guard lock(mutex_);
  const auto found = forgotten_at_.find(network);
  return found == forgotten_at_.end() ||
         found->second <= client::Clock::now() + (kBurst - 1) * kPerRefusal;
}

void TokenThrottle::CountRefusal(const std::string& network) {
  const std::lock_guard lock(mutex_);
  if (forgotten_at_.size() >= kNetworks && !forgotten_at_.contains(network)) {
    forgotten_at_.erase(
        std::min_element(forgotten_at_.begin(), forgotten_at_.end(),
                         [](const auto& a, const auto& b) { return a.second < b.second; }));
  }
  client::Deadline& at = forgotten_at_[network];
  at = std::max(at, client::Clock::now()) + kPerRefusal;
}

}  // namespace kalamdb::mcp
