// See callers.h.
#include "mcp/callers.h"

#include <algorithm>

#include "base/ascii.h"

namespace kalamdb::mcp {

IpAddress CallerBehind(const IpAddress& peer, std::string_view forwarded_for) {
  if (!peer.loopback()) return peer;
  const std::string_view last = forwarded_for.substr(forwarded_for.rfind(',') + 1);
  return IpAddress::ParseForwarded(last).value_or(peer);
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
