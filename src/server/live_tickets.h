// Tickets that stand for an access token where a URL is all that a client can give. A URL is
// written into logs: a ticket is good for one use within seconds.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <mutex>
#include <string>

namespace kalamdb::server {

// Thread-safe.
class LiveTickets {
 public:
  static constexpr int64_t kLifeMillis = 30'000;

  // The limit for one account; a further ticket replaces the oldest.
  static constexpr size_t kMostOfAccount = 100;

  // `now`: monotonic. Empty: too many tickets wait for their use.
  std::string Issue(const std::string& user, std::string token, int64_t now_millis);
  // The token; empty: there is no such ticket (any more).
  std::string Redeem(const std::string& ticket, int64_t now_millis);

 private:
  struct Held {
    std::string user;
    std::string token;
    int64_t until_millis = 0;
  };
  std::mutex mutex_;
  std::map<std::string, Held> held_;
  std::map<std::string, std::deque<std::string>> by_user_;  // tickets, the oldest first
};

}  // namespace kalamdb::server
