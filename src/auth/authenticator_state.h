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
  // The highest cost of any hash that was met, or may be.
  std::atomic<int> bcrypt_cost;
  Users* users;
  const Clock* clock;
  LoginBook logins;
  LoginThrottle throttle;
  Issuers issuers;
  Logger* log;
  RunLater run_later;
  std::optional<Role> role_of_new;  // accounts that a foreign token brings; nothing: it brings none
  bool scram_secrets;               // whether new passwords get one
  mutable std::atomic<int64_t> next_complaint_micros{0};
  // Digests of SCRAM secrets that are not of the empty password: that test takes 10 ms.
  std::array<std::atomic<size_t>, 64> nonempty_secrets{};
  TokenCache tokens{kMaxTokens, kMaxTokenCacheBytes};
  AuditLog* audit = nullptr;                                       // null in some tests
  std::function<bool(std::string_view)> leader_refuses = nullptr;  // empty: this is no follower

  [[nodiscard]] int64_t now_seconds() const { return clock->WallMicros() / 1'000'000; }

  // --- tokens
  // Algorithm, issuer, signature, times and subject: all that the token itself can tell.
  AuthFailure Verify(std::string_view token, Claims* claims) const;
  // Says why a token is refused that is no forgery; one line a second at most, for anybody can send
  // such tokens. On another thread, for this one may serve requests.
  void Complain(const Jwt& jwt, std::string_view why) const;
  // The account that the token speaks of; null when there is none, and none may be made.
  // kUnauthorized: its name is not for such accounts.
  Result<UserPtr> AccountOf(const std::string& issuer, const VerifiedClaims& claims,
                            Patience patience);
  // kForeign: the issuer or the disk must be waited for, so call again with Patience::kSome.
  TokenCheck CheckForeign(std::string_view token, Patience patience);
  // An access token that is not in the cache, where it is put if it is good.
  TokenCheck CheckNewToken(std::string_view token, const Digest& digest);
  // Whether the account behind a verified token still is what the token says.
  AuthFailure CheckAccount(const AccountState& account, std::optional<Role> role,
                           bool outdated) const;
  TokenCheck CheckAccount(const VerifiedToken& token) const;
  // `token`: of the refresh token, its expiry aside.
  Tokens Issue(const User& user, TokenFamily token) const;
  // Whose refresh token it is, and which.
  AuthFailure VerifyRefresh(std::string_view text, UserPtr* user, TokenFamily* token);

  // --- passwords
  // A refusal always takes as long as the highest cost. Cost n takes twice as long as n-1, so the
  // missing steps are computed too.
  bool Compare(std::string_view password, const std::string& hash);
  // A proof of the empty password is refused as that password is.
  bool Compare(const ScramExchange& proof, std::string_view scram_secret);
  // With a new password the count begins anew.
  static std::string ThrottledAs(std::string_view id, const UserPtr& user);
  LoginThrottle::Attempt AttemptOf(const LoginAttempt& attempt, const UserPtr& user);
};

}  // namespace kalamdb::auth
