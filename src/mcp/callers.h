// The addresses that HTTP requests come from, and a throttle for those that send bad tokens.
#pragma once

#include <sys/socket.h>

#include <map>
#include <mutex>
#include <string>
#include <string_view>

#include "client/timeouts.h"

namespace kalamdb::mcp {

struct CallerAddress {
  std::string text;
  std::string network;  // bounds count by this: an IPv4 address, or the /64 of an IPv6 address
  bool loopback = false;

  static CallerAddress Of(const sockaddr_storage& peer);
  // The caller behind this peer. Only a proxy on this machine is believed: it puts the caller at the
  // end of X-Forwarded-For.
  [[nodiscard]] CallerAddress Behind(std::string_view forwarded_for) const;
};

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
