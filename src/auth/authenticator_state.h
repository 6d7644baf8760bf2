// What the two parts of the Authenticator share: tokens (authenticator.cc) and passwords
// (password_login.cc). Private to this room.
#pragma once

#include <array>
#include <atomic>
#include <optional>

#include "auth/authenticator.h"
#include "auth/jwt.h"
#include "auth/login_throttle.h"
#include "auth/token_cache.h"

namespace kalamdb::auth {

inline constexpr size_t kMaxTokens = 4096;
inline constexpr size_t kMaxTokenCacheBytes = 1 << 20;

struct Authenticator::Impl {
  std::string secret;
  int64_t expiry_hours;
  int bcrypt_cost;  // as configured
  Users* users;
  const Clock* clock;
  LoginBook logins;
  LoginThrottle throttle;
  Issuers issuers;
  Logger* log;
  std::optional<Role> role_of_new;  // for accounts made for foreign tokens; nothing: none are made
  bool scram_secrets;               // whether new passwords get one
  mutable std::atomic<int64_t> next_complaint_micros{0};
  // Digests of SCRAM secrets that are not of the empty password: that test takes 10 ms.
  std::array<std::atomic<size_t>, 64> nonempty_secrets{};
  TokenCache tokens{kMaxTokens, kMaxTokenCacheBytes};
  AuditLog* audit = nullptr;                                       // null in some tests
  std::function<bool(std::string_view)> leader_refuses = nullptr;  // empty: this is no follower
  int64_t oldest_token_seconds = 0;                                // see set_oldest_token
  // Among the hashes that were seen or can be expected. Every wrong password takes that long.
  std::atomic<int> highest_cost{bcrypt_cost};

  // Raises highest_cost to `cost`, and returns it.
  int NoteCost(int cost);
  [[nodiscard]] int64_t now_seconds() const { return clock->WallMicros() / 1'000'000; }
  // The earliest time of issue that a token of ours may have now.
  [[nodiscard]] int64_t OldestIssue() const;

  // --- tokens
  // Algorithm, issuer, signature, times and subject: all that the token itself can tell.
  // `to_revoke`: a token from the future passes too, because it would become good later.
  AuthFailure Verify(std::string_view token, Claims* claims, bool to_revoke = false) const;
  // Logs why a token that is not forged was refused. Writes at most one line a second, because
  // anybody can send such tokens. Logs on another thread, because this one may serve requests.
  void LogRefusal(const Jwt& jwt, std::string_view why) const;
  // The account of the token's subject; null when there is none and none may be created.
  // kUnauthorized: the name is not allowed for such an account.
  Result<UserPtr> AccountOf(const std::string& issuer, const VerifiedClaims& claims,
                            Patience patience);
  // kForeign: the issuer or the disk must be waited for, so call again with Patience::kSome.
  TokenCheck CheckForeign(std::string_view token, Patience patience);
  // Checks an access token that is not in the cache, and caches it if it is valid.
  TokenCheck CheckNewToken(std::string_view token, const Digest& digest);
  // Whether the account behind a verified token still is what the token says.
  AuthFailure CheckAccount(const AccountState& account, std::optional<Role> role,
                           bool outdated) const;
  TokenCheck CheckAccount(const VerifiedToken& token) const;
  // `token` describes the refresh token to issue; its expiry is ignored.
  Tokens Issue(const User& user, TokenFamily token) const;
  // Verifies a refresh token, and returns its account and its family.
  AuthFailure VerifyRefresh(std::string_view text, UserPtr* user, TokenFamily* token,
                            bool to_revoke = false);

  // --- passwords
  // A refusal always takes as long as the highest cost. Cost n takes twice as long as n-1, so the
  // missing steps are computed too.
  bool Compare(std::string_view password, const std::string& hash);
  // Refuses a proof of the empty password, just as the empty password itself is refused.
  bool Compare(const ScramExchange& proof, std::string_view scram_secret);
  // The account's key in the throttle. A new password changes the key, which resets the count.
  static std::string ThrottledAs(std::string_view id, const UserPtr& user);
  LoginThrottle::Attempt AttemptOf(const LoginAttempt& attempt, const UserPtr& user);
};

}  // namespace kalamdb::auth
