// What a server remembers of its clients between their requests. The node of a cluster hands it from
// each of its servers to the next, so that a change of its role lifts none of these limits.
#pragma once

#include <chrono>

#include "config/config.h"
#include "server/live_tickets.h"
#include "server/rate_limiter.h"
#include "server/seen_nonces.h"

namespace kalamdb::server {

// Each member is thread-safe.
struct ClientState {
  explicit ClientState(const RateLimitSection& limits)
      : statements(limits.max_queries_per_sec),
        logins(limits.max_auth_requests_per_ip_per_sec),
        signups(limits.max_signups_per_ip_per_hour, std::chrono::hours(1)),
        addresses(limits) {}

  // Frees the entries that have expired or equal a fresh one; for the quiet step.
  void Trim(int64_t now_millis) {
    for (KeyedLimiter* const limiter : {&statements, &logins, &signups}) limiter->Trim(now_millis);
    addresses.Trim(now_millis);
    live_tickets.Trim(now_millis);
  }

  KeyedLimiter statements;  // by account
  KeyedLimiter logins;      // by network
  KeyedLimiter signups;     // by network
  AddressGuard addresses;
  SeenNonces nonces;
  LiveTickets live_tickets;
};

}  // namespace kalamdb::server
