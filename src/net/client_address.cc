// The rules for proxies.
#include "net/client_address.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/ascii.h"

namespace kalamdb::net {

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
  return std::ranges::any_of(ranges_,
                             [&](const config::IpRange& range) { return range.Contains(peer); });
}

// Each proxy appends the address of its peer, to the list or on a new line. The last address that
// is not one of our proxies is the client. Earlier ones come from the client and may be forged.
std::optional<IpAddress> ProxyRules::ForwardedFor(const RequestHead& head) const {
  std::optional<IpAddress> client;
  std::string_view list = head.value(Header::kForwardedFor);
  for (size_t earlier = head.earlier_forwarded_for.size();; --earlier) {
    while (!list.empty()) {
      const size_t comma = list.rfind(',');
      const bool first = comma == std::string_view::npos;
      const auto address = IpAddress::ParseForwarded(first ? list : list.substr(comma + 1));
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
  const auto client = IpAddress::ParseForwarded(head.value(Header::kRealIp));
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

}  // namespace kalamdb::net
