// Passwords, tokens and who a request comes from (docs/http.md, "Authentication").
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "auth/audit.h"
#include "auth/issuers.h"
#include "auth/login_book.h"
#include "auth/scram.h"
#include "auth/users.h"
#include "base/logging.h"
#include "base/sha256.h"
#include "config/config.h"

namespace kalamdb::auth {

// Why a credential was refused. The routes map it to HTTP status, code and text; nothing more is
// revealed.
enum class AuthFailure : uint8_t {
  kNone,
  kMissing,
  kMalformed,  // no token, or a name that no account can have
  kExpired,
  kInvalid,
  kTooMany,  // wrong passwords: this one was not looked at
  kSetupRequired,
  kRemoteDenied,
  kNotRefresh,
  kUserGone,
  kRoleChanged,
  kEmptySubject,
  // The token's issuer has to be asked, or the leader of the cluster: CheckForeignToken does
  kForeign,
  kIssuerGone,  // ... which cannot be asked
  kStolen,      // a refresh token that somebody else has used before
  kBackend
};

struct Identity {
  std::string user;
  Role role = Role::kAnonymous;
  std::optional<uint32_t> oldest_access =
      std::nullopt;  // of the account when its token was checked
};

struct TokenCheck {
  AuthFailure failure = AuthFailure::kNone;
  Identity identity;            // when failure is kNone
  int64_t expires_seconds = 0;  // Unix time after which the token is refused
  [[nodiscard]] bool ok() const { return failure == AuthFailure::kNone; }
};

struct Tokens {
  std::string access, refresh;
  int64_t access_expires_seconds = 0, refresh_expires_seconds = 0;  // Unix time
};

enum class TicketPurpose : uint8_t { kSignup, kReset };
struct Ticket {
  std::string user;
  int64_t generation = 0;  // User::generation
  std::string role;        // of the account; empty for kSignup
};

struct LoginAttempt {
  std::string user, password;
  std::string network;  // the client's: whoever shares it is one client
  bool local = false;   // it is this machine
  // The client has a token of the account and confirms who it is: this is no login.
  bool confirms = false;
  // In the place of the password: what it is proved by. Outlives the attempt.
  const ScramExchange* proof = nullptr;
  // The connection itself is what is logged in: no tokens are given out.
  bool connects = false;
};

// Where a login belongs that has not been looked at.
struct LoginOutlook {
  int wait_seconds = 0;  // not 0: it would be refused as kTooMany
  bool known = false;    // the account logged in from there before, or it is this machine
};

struct LoginResult {
  AuthFailure failure = AuthFailure::kNone;
  // kTooMany: seconds until the next attempt. kInvalid: likewise, if this one was the last for now.
  int wait_seconds = 0;
  UserPtr user;  // whose account it is, also when the password was wrong; null: nobody's
  Tokens tokens;
};

// Thread-safe.
class Authenticator {
 public:
  // `run_later`: see LoginBook. `logins_per_second`: that an address may send; wrong passwords for
  // accounts that are new there may be three times as many in a minute.
  // `log`: why tokens of other issuers are refused; null: nobody is told.
  Authenticator(const AuthConfig& config, Users* users, const Clock* clock,
                RunLater run_later = nullptr, uint32_t logins_per_second = 20,
                Logger* log = nullptr);
  ~Authenticator();

  // Both before the first request. The log gets the accounts that tokens of other issuers bring.
  void set_audit(AuditLog* audit);
  // For a follower of a cluster, whose accounts may lag behind and which cannot make any. The
  // function shows a token to the leader, and may block.
  void set_leader_refuses(std::function<bool(std::string_view token)> leader_refuses);

  // A bearer token for SQL, /me and the WebSocket. Microseconds when the token was seen before (a
  // bounded cache keyed by the token's digest; the user's current record decides each time). I/O
  // threads. `last`: the thread's own; may be null.
  TokenCheck CheckAccessToken(std::string_view token, LastDigest* last = nullptr);
  // After kForeign: asks the issuer for its keys when they are not here, and gives whoever it speaks
  // of an account if the configuration says so. CheckAccessToken knows the token for some minutes
  // then. A follower also waits here for an account that the leader has. Blocks: worker threads only.
  TokenCheck CheckForeignToken(std::string_view token);
  // Tokens of our own for one of another issuer. Blocks likewise.
  LoginResult LoginWithForeignToken(std::string_view token);
  [[nodiscard]] Issuers& issuers();
  // Trades a refresh token for new ones. I/O threads.
  LoginResult Refresh(std::string_view token);
  // Ends what follows from the login of a refresh token; nothing when it is none.
  void EndLogin(std::string_view refresh_token);
  // Tokens of a login of its own.
  Tokens Issue(const User& user);
  // A token of one use, for somebody who has no password yet or has lost it. It says nothing by
  // itself: for kSignup the name must be free when it is used, for kReset the password must be the
  // one of `generation`. It ends with the access tokens of `asker`.
  std::string IssueTicket(TicketPurpose purpose, const Ticket& ticket, const Identity& asker,
                          int64_t expires_seconds);
  // Nothing: no such ticket, or too late.
  std::optional<Ticket> ReadTicket(TicketPurpose purpose, std::string_view token);
  // Ends every token of the account, and its WebSockets. Waits for the commit: worker threads only.
  Status LogOutEverywhere(std::string_view user);

  // I/O threads.
  LoginOutlook LookAhead(const LoginAttempt& attempt);
  // bcrypt: some 200 ms. Worker threads only. Does not wait for the disk. Takes the same time and
  // gives the same answer for wrong passwords and for names that there are not. Without tokens when
  // the attempt only confirms.
  LoginResult Login(const LoginAttempt& attempt);
  Result<std::string> HashPassword(std::string_view password, int cost);
  // For a client that wants to prove its password; it looks the same for names that there are not.
  // Nothing: the account has no SCRAM secret, and a client that cannot be overheard is to say its
  // password instead.
  std::optional<ScramExchange> BeginScram(const std::string& user, bool may_say_password);

  // Creates root on first start (docs/http.md).
  Status EnsureRoot(std::string_view root_password);
  Result<bool> NeedsSetup();
  [[nodiscard]] size_t memory_bytes() const;
  void TrimCache();

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace kalamdb::auth
