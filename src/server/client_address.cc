// Parsing addresses and applying the proxy rules.
#include "server/client_address.h"

#include <arpa/inet.h>
#include <netinet/in.h>

#include "base/json_text.h"

namespace kalamdb::server {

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
    std::string text;
    for (size_t i = 0; i < 4; ++i) {
      if (i > 0) text += '.';
      AppendInteger(&text, bytes[i]);
    }
    return text;
  }
  char buffer[INET6_ADDRSTRLEN];
  return inet_ntop(AF_INET6, bytes.data(), buffer, sizeof buffer) ? std::string(buffer)
                                                                  : std::string();
}

size_t IpAddressHash::operator()(const IpAddress& a) const {
  return std::hash<std::string_view>()(
      std::string_view(reinterpret_cast<const char*>(a.bytes.data()), a.family == 4 ? 4 : 16));
}

Result<ProxyRules> ProxyRules::Parse(const std::vector<std::string>& ranges) {
  ProxyRules rules;
  for (const std::string& text : ranges) {
    auto range = config::IpRange::Parse(TrimBlanks(text));
    if (!range) {
      return Status(ErrorCode::kInvalidInput,
                    fmt::format("security.trusted_proxy_ranges: '{}' is no address range", text));
    }
    rules.ranges_.push_back(*range);
  }
  return rules;
}

bool ProxyRules::Trusted(const IpAddress& peer) const {
  if (ranges_.empty()) return false;
  const std::string text = peer.ToString();
  return std::any_of(ranges_.begin(), ranges_.end(),
                     [&](const config::IpRange& range) { return range.Contains(text); });
}

// Each proxy adds whom it saw at the end, or on a line of its own. The last one that is no proxy of
// ours is the client; what stands before is the client's own word.
std::optional<IpAddress> ProxyRules::ForwardedFor(const RequestHead& head) const {
  std::optional<IpAddress> client;
  std::string_view list = head.value(Header::kForwardedFor);
  for (size_t earlier = head.earlier_forwarded_for.size();; --earlier) {
    while (!list.empty()) {
      const size_t comma = list.rfind(',');
      const bool first = comma == std::string_view::npos;
      const auto address = IpAddress::Parse(TrimBlanks(first ? list : list.substr(comma + 1)));
      if (!address) return std::nullopt;
      if (!address->loopback()) client = address;  // a client among the proxies, if nobody else
      if (!address->loopback() && !Trusted(*address)) return client;
      list = first ? std::string_view() : list.substr(0, comma);
    }
    if (earlier == 0) return client;
    list = head.earlier_forwarded_for[earlier - 1];
  }
}

ClientAddress ProxyRules::Resolve(const IpAddress& peer, const RequestHead& head,
                                  bool from_node) const {
  if (!head.proxied) return {peer, peer.loopback()};
  if (!from_node && !peer.loopback() && !Trusted(peer)) return {peer, false};
  if (const auto client = ForwardedFor(head)) return {*client, false};
  const auto client = IpAddress::Parse(TrimBlanks(head.value(Header::kRealIp)));
  return {client && !client->loopback() ? *client : peer, false};
}

bool SchemeIsHttps(const RequestHead& head) {
  if (head.has(Header::kForwarded)) {
    std::string_view first = head.value(Header::kForwarded);
    first = first.substr(0, first.find(','));
    while (!first.empty()) {
      const size_t semicolon = first.find(';');
      std::string_view pair = TrimBlanks(first.substr(0, semicolon));
      if (StartsWithIgnoreCase(pair, "proto=")) {
        pair.remove_prefix(6);
        if (pair.size() >= 2 && pair.front() == '"') pair = pair.substr(1, pair.size() - 2);
        return EqualsIgnoreCase(pair, "https");
      }
      if (semicolon == std::string_view::npos) break;
      first.remove_prefix(semicolon + 1);
    }
  }
  const std::string_view proto = head.value(Header::kForwardedProto);
  return EqualsIgnoreCase(TrimBlanks(proto.substr(0, proto.find(','))), "https");
}

}  // namespace kalamdb::server
