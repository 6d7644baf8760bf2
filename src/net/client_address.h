// Who a request comes from: the peer's address, or what a trusted proxy says.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ip_address.h"
#include "base/status.h"
#include "config/ip_range.h"
#include "net/request.h"

namespace kalamdb::net {

struct ClientAddress {
  IpAddress address;   // of the client; where that cannot be told, of the peer
  bool local = false;  // a process of this machine, without a proxy between
};

// `security.trusted_proxy_ranges`: addresses and CIDR blocks.
class ProxyRules {
 public:
  static Result<ProxyRules> Parse(const std::vector<std::string>& ranges);
  // The client behind `peer`. Uses X-Forwarded-For and X-Real-IP when the peer is loopback or
  // trusted. A request with any proxy header is never local. `from_node`: the peer has shown the
  // key of the cluster, which makes it trusted.
  [[nodiscard]] ClientAddress Resolve(const IpAddress& peer, const RequestHead& head,
                                      bool from_node = false) const;
  // A proxy of the configured ranges, which speaks for many clients.
  [[nodiscard]] bool Trusted(const IpAddress& peer) const;

 private:
  [[nodiscard]] std::optional<IpAddress> ForwardedFor(const RequestHead& head) const;

  std::vector<config::IpRange> ranges_;
};

// Whether X-Forwarded-Proto or Forwarded say that the client speaks https.
bool SchemeIsHttps(const RequestHead& head);

}  // namespace kalamdb::net
