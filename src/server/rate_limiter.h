// Token buckets of the application (per user, per address) and the protection of the whole server
// against one address.
//
// Both refill continuously and hold a bounded number of entries. Entries that equal a fresh one are
// evicted first. Addresses are counted by IpAddress::Network.
#pragma once

#include <chrono>
#include <cstdint>
#include <mutex>
#include <string>
#include <string_view>
#include <unordered_map>

#include "config/config.h"
#include "net/client_address.h"

namespace kalamdb::server {

// Holds `rate` tokens, and gains as many in each period. Times are monotonic milliseconds.
struct TokenBucket {
  double tokens = 0;
  int64_t at_millis = 0;
  // False: nothing left.
  bool Take(uint32_t rate, int64_t now_millis, int64_t period_millis = 1000);
  void Refill(uint32_t rate, int64_t now_millis, int64_t period_millis);
};

// One bucket per key. Thread-safe. An entry idle for a period is full again and can be forgotten,
// so the table holds about as many entries as there were keys in the last period.
class KeyedLimiter {
 public:
  explicit KeyedLimiter(uint32_t rate, std::chrono::milliseconds period = std::chrono::seconds(1))
      : rate_(rate), period_millis_(period.count()) {}
  bool Allow(std::string_view key, int64_t now_millis);
  // Takes `tokens` also if the bucket has fewer; Allow then refuses until that debt is paid. False:
  // the key owes more than one period's tokens already, and nothing is taken.
  bool AllowOnCredit(std::string_view key, size_t tokens, int64_t now_millis);
  [[nodiscard]] size_t entries() const;
  void Trim(int64_t now_millis);

 private:
  struct Hash {
    using is_transparent = void;
    size_t operator()(std::string_view s) const { return std::hash<std::string_view>()(s); }
  };
  TokenBucket& BucketOf(std::string_view key, int64_t now_millis);
  void Sweep(int64_t now_millis);

  static constexpr size_t kMaxEntries = 65536;
  const uint32_t rate_;
  const int64_t period_millis_;
  mutable std::mutex mutex_;
  std::unordered_map<std::string, TokenBucket, Hash, std::equal_to<>> buckets_;
  size_t sweep_at_ = 64;
};

// How many connections each address has open. Thread-safe. It holds only addresses that have one,
// so the limit on all connections bounds it.
class OpenCounts {
 public:
  // False when the address has `limit` already; `current` is what it has then.
  bool Open(const IpAddress& address, size_t limit, uint32_t* current);
  void Close(const IpAddress& address);

 private:
  std::mutex mutex_;
  std::unordered_map<IpAddress, uint32_t, IpAddressHash> counts_;
};

// Connection protection: requests per second and open WebSockets of one address, and the bans that
// follow. Thread-safe. Loopback is exempt; callers need not ask for it.
class AddressGuard {
 public:
  explicit AddressGuard(const RateLimitSection& config) : config_(config) {}
  enum class Verdict : uint8_t { kAllowed, kTooManyRequests, kBanned };
  Verdict OnRequest(const IpAddress& address, int64_t now_millis);
  // How long the address stays banned, rounded up; 0: it is not.
  [[nodiscard]] int64_t BanSeconds(const IpAddress& address, int64_t now_millis);
  // False when the address has its share already; `current` is what it has then.
  bool OpenSocket(const IpAddress& address, uint32_t* current) {
    return sockets_.Open(address, config_.max_connections_per_ip, current);
  }
  void CloseSocket(const IpAddress& address) { sockets_.Close(address); }
  [[nodiscard]] size_t entries() const;
  void Trim(int64_t now_millis);

 private:
  struct Entry {
    TokenBucket bucket;
    uint32_t refusals = 0;  // within a second from counted_since
    uint32_t bans = 0;
    int64_t counted_since = 0;
    int64_t banned_until = 0;
    int64_t seen = 0;
  };
  Entry* Find(const IpAddress& address, int64_t now_millis);
  void EraseExpired(int64_t now_millis);
  void MakeRoom(int64_t now_millis);

  const RateLimitSection config_;
  mutable std::mutex mutex_;
  std::unordered_map<IpAddress, Entry, IpAddressHash> entries_;
  OpenCounts sockets_;
};

// Open connections of one address that are no WebSockets. Thread-safe.
class ConnectionCounts {
 public:
  // `most`: of one address, whatever the configuration says.
  ConnectionCounts(const RateLimitSection& config, size_t most)
      : config_(config), limit_(std::min<size_t>(config.max_http_connections_per_ip, most)) {}
  [[nodiscard]] size_t limit() const { return limit_; }
  // Whether connections of `peer` are limited at all.
  [[nodiscard]] bool Limits(const IpAddress& peer) const;
  // False when the address has its share already; `current` is what it has then.
  bool Open(const IpAddress& peer, uint32_t* current) { return open_.Open(peer, limit_, current); }
  void Close(const IpAddress& peer) { open_.Close(peer); }

 private:
  const RateLimitSection config_;
  const size_t limit_;
  OpenCounts open_;
};

}  // namespace kalamdb::server
