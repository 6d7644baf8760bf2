// The addresses that HTTP requests come from, and a throttle for those that send bad tokens.
#pragma once

#include <map>
#include <mutex>
#include <string>
#include <string_view>

#include "base/ip_address.h"
#include "client/timeouts.h"

namespace kalamdb::mcp {

// The caller's address. Only a proxy on this machine is trusted: it puts that address at the end of
// X-Forwarded-For.
IpAddress CallerBehind(const IpAddress& peer, std::string_view forwarded_for);

// A network may send kBurst tokens that the database refuses, and then one a second. Thread-safe.
class TokenThrottle {
 public:
  [[nodiscard]] bool Allows(const std::string& network) const;
  void CountRefusal(const std::string& network);

 private:
  static constexpr int kBurst = 20;
  static constexpr std::chrono::seconds kPerRefusal{1};
  static constexpr size_t kNetworks = 4096;

  mutable std::mutex mutex_;
  std::map<std::string, client::Deadline> forgotten_at_;  // each refusal makes it later
};

}  // namespace kalamdb::mcp
