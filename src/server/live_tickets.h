// Tickets that stand for an access token where a URL is all that a client can give. A URL is
// written into logs: a ticket is good for one use within seconds.
//
//   ticket          32 hex digits
//   cluster ticket  ticket . node . expiry (Unix seconds) . 32 hex digits of the HMAC of all before
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

namespace kalamdb::server {

// Thread-safe.
class LiveTickets {
 public:
  static constexpr int64_t kLifeMillis = 30'000;

  // The limit for one account; a further ticket replaces the oldest.
  static constexpr size_t kMostOfAccount = 100;
  // The limit for all. When it is reached, the accounts that have most tickets lose their oldest.
  static constexpr size_t kMost = 10'000;

  // `now`: monotonic. Empty: too many accounts have a ticket that waits for its use.
  std::string Issue(const std::string& user, std::string token, int64_t now_millis);
  // The token; empty: there is no such ticket (any more).
  std::string Redeem(const std::string& ticket, int64_t now_millis);
  // Frees the expired ones; for the quiet step.
  void Trim(int64_t now_millis);

 private:
  struct Held {
    std::string user;
    std::string token;
    int64_t until_millis = 0;
  };

  // Forgets expired tickets, and all but the newest `keep` of each account. The caller holds the
  // lock.
  void KeepNewest(size_t keep, int64_t now_millis);

  std::mutex mutex_;
  std::map<std::string, Held> held_;
  std::map<std::string, std::deque<std::string>> by_user_;  // tickets, the oldest first
  int64_t next_trim_millis_ = 0;
};

// What the client of a cluster gets. Any node can tell that it is genuine and fresh before it asks the
// issuer, so an invented ticket causes no request between nodes.
struct ClusterLiveTicket {
  std::string ticket;
  uint64_t node = 0;  // that has issued it

  [[nodiscard]] std::string Seal(std::string_view cluster_key, int64_t now_seconds) const;
  // Nothing: it is forged, or long expired.
  static std::optional<ClusterLiveTicket> Open(std::string_view text, std::string_view cluster_key,
                                               int64_t now_seconds);
};

}  // namespace kalamdb::server
