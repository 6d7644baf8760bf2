// Limits how often a client may have a password checked.
//
// Wrong passwords use up allowances that refill slowly. An account has one for each address, and
// one for all addresses together from which it has not logged in before. An address has one for all
// accounts that are new to it. So an attacker elsewhere cannot lock the owner out, and gains little
// from using many addresses. An unknown name is treated like any other.
#pragma once

#include <algorithm>
#include <condition_variable>
#include <cstdint>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "base/clock.h"

namespace kalamdb::auth {

// Thread-safe. Bounded: when there are too many allowances, the fullest are forgotten.
class LoginThrottle {
 public:
  struct Attempt {
    std::string account;
    std::string_view network;  // all its addresses count as one client
    bool known = false;        // the account logged in from there before, or it is this machine
  };

  // Permission for one password check. It uses up allowance unless WasRight is called.
  class Turn {
   public:
    Turn(Turn&& other) noexcept
        : throttle_(std::exchange(other.throttle_, nullptr)), keys_(std::move(other.keys_)) {}
    Turn(const Turn&) = delete;
    Turn& operator=(const Turn&) = delete;
    Turn& operator=(Turn&&) = delete;
    ~Turn() { End(false); }
    void WasRight() { End(true); }

   private:
    friend class LoginThrottle;
    Turn(LoginThrottle* throttle, std::vector<std::string> keys)
        : throttle_(throttle), keys_(std::move(keys)) {}
    void End(bool right);

    LoginThrottle* throttle_;
    std::vector<std::string> keys_;
  };

  // `address_per_minute`: wrong passwords of one address, for accounts that are new there.
  LoginThrottle(const Clock* clock, double address_per_minute)
      : clock_(clock), address_per_minute_(std::max(1.0, address_per_minute)) {}

  // Seconds until the attempt may be made; 0: now, or as soon as others have ended.
  [[nodiscard]] int SecondsToWait(const Attempt& attempt);
  // Returns nothing if the allowance is used up. Waits while running checks may still succeed and
  // give allowance back, so that many concurrent correct logins all pass. Worker threads only.
  [[nodiscard]] std::optional<Turn> Begin(const Attempt& attempt);
  void Trim();

 private:
  struct Allowance {
    double tokens = 0;
    int64_t at_micros = 0;  // monotonic; 0: never used
    int in_use = 0;
    float most = 0, per_minute = 0;

    [[nodiscard]] double TokensAt(int64_t now_micros) const;
  };
  struct Limit {
    std::string key;
    double most = 0;
    double per_minute = 0;
  };

  [[nodiscard]] std::vector<Limit> LimitsOf(const Attempt& attempt) const;
  // Seconds until `limit` has a token; 0: it has. The caller holds mutex_.
  int Refill(const Limit& limit, Allowance** allowance);
  void Sweep();
  void ForgetFullest(int64_t now_micros);

  const Clock* const clock_;
  const double address_per_minute_;
  std::mutex mutex_;  // guards all below
  std::condition_variable ended_;
  std::unordered_map<std::string, Allowance> allowances_;
  size_t sweep_at_ = 256;
};

}  // namespace kalamdb::auth
