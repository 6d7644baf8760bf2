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
  kTooMany,  // too many wrong passwords: this one was not checked
  kSetupRequired,
  kRemoteDenied,
  kNotRefresh,
  kUserGone,
  kRoleChanged,
  kEmptySubject,
  // The token's issuer or the cluster's leader has to be asked: call CheckForeignToken.
  kForeign,
  kIssuerGone,  // the token's issuer cannot be reached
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
  std::string network;  // the client's network; all its addresses count as one client
  bool local = false;   // the client runs on this machine
  // The client already has a token of the account and only confirms its identity. This is no login.
  bool confirms = false;
  // A SCRAM proof that replaces the password. It outlives the attempt.
  const ScramExchange* proof = nullptr;
  // The login authenticates the connection itself, so no tokens are issued.
  bool connects = false;
};

// What is known about a login attempt before its password is checked.
struct LoginOutlook {
  int wait_seconds = 0;  // not 0: it would be refused as kTooMany
  bool known = false;    // the account logged in from there before, or it is this machine
  // The attempt waits for its check in the queue of this name. That is the name of its network, or of
  // its account if that is known from many networks. So neither can take all places.
  std::string share;
};

struct LoginResult {
  AuthFailure failure = AuthFailure::kNone;
  // Seconds until the next attempt is allowed. Set for kTooMany, and for kInvalid if this attempt
  // used up the allowance.
  int wait_seconds = 0;
  UserPtr user;           // the account, even if the password was wrong; null: no such account
  bool is_probe = false;  // a shell has only asked whether root has no password; nobody is told
  Tokens tokens;
};

// Thread-safe.
class Authenticator {
 public:
  // `run_later`: see LoginBook. `logins_per_second`: the limit for one address. Per minute, an
  // address may send three times that many wrong passwords for accounts that are new to it. `log`
  // records why tokens of other issuers are refused; it may be null.
  Authenticator(const AuthConfig& config, Users* users, const Clock* clock,
                WorkerRunner run_later = nullptr, uint32_t logins_per_second = 20,
                Logger* log = nullptr);
  ~Authenticator();

  // Call the setters before the first request. The audit log records the accounts that are created
  // for tokens of other issuers.
  void set_audit(AuditLog* audit);
  // Refuses this server's tokens that were issued before this Unix time; 0: none.
  void set_oldest_token(int64_t seconds);
  // For a follower of a cluster, whose accounts may lag behind and which cannot make any. The
  // function shows a token to the leader, and may block.
  void set_leader_refuses(std::function<bool(std::string_view token)> leader_refuses);

  // Writes the records of logins that a disk has refused, or that still wait. Blocks.
  Status SaveLogins();

  // A bearer token for SQL, /me and the WebSocket. Microseconds when the token was seen before (a
  // bounded cache keyed by the token's digest; the user's current record decides each time). I/O
  // threads. `last`: the thread's own; may be null.
  TokenCheck CheckAccessToken(std::string_view token, LastDigest* last = nullptr);
  // Call it after kForeign. Fetches the issuer's keys if they are missing, and creates an account
  // for the token's subject if the configuration allows it. CheckAccessToken then knows the token
  // for some minutes. A follower also waits here for an account that the leader has. Blocks: worker
  // threads only.
  TokenCheck CheckForeignToken(std::string_view token);
  // Whether the account still has the rights with which it was admitted. I/O threads.
  [[nodiscard]] bool StillAdmits(const Identity& identity);
  // AccountState::role_since_millis. I/O threads.
  Result<int64_t> RoleSinceMillis(std::string_view user);
  // Exchanges a token of another issuer for our own tokens. Blocks: worker threads only.
  LoginResult LoginWithForeignToken(std::string_view token);
  [[nodiscard]] Issuers& issuers();
  // Trades a refresh token for new ones. I/O threads.
  LoginResult Refresh(std::string_view token);
  // Revokes all refresh tokens of this token's login. Returns its account, or null if the token is
  // invalid or `may_end` refuses the account. kUnavailable: the account cannot be read. I/O threads.
  Result<UserPtr> EndLogin(std::string_view refresh_token,
                           const std::function<bool(const User&)>& may_end = {});
  // Waits until the state of the account's logins is on the disk.
  Status SaveLogins(const User& user);
  // For an account that has proved itself without a login, at sign-up or with a ticket: its network
  // becomes a known one, which wrong passwords from elsewhere do not lock out.
  void NoteNetwork(const User& user, std::string_view network);
  // Issues the tokens of a new login.
  Tokens Issue(const User& user);
  // Issues a single-use token for a user who has no password yet or has lost it. The token alone is
  // not enough: for kSignup the name must still be free, and for kReset the password must still be
  // that of `generation`. The ticket is revoked together with the access tokens of `asker`.
  std::string IssueTicket(TicketPurpose purpose, const Ticket& ticket, const Identity& asker,
                          int64_t expires_seconds);
  // Returns nothing if the ticket is invalid or has expired.
  std::optional<Ticket> ReadTicket(TicketPurpose purpose, std::string_view token);
  // Ends every token of the account, and its WebSockets. Waits for the commit: worker threads only.
  Status LogOutEverywhere(std::string_view user);

  // I/O threads.
  LoginOutlook LookAhead(const LoginAttempt& attempt);
  // Runs bcrypt, about 200 ms. Worker threads only. Does not wait for the disk. A wrong password
  // and an unknown name take the same time and get the same answer. Returns no tokens when the
  // attempt only confirms.
  LoginResult Login(const LoginAttempt& attempt);
  // What an account stores of its password, with the configured cost. Worker threads only.
  Result<std::string> HashPassword(std::string_view password);
  // Starts a SCRAM exchange; an unknown name looks the same to the client. Returns nothing if the
  // account has no SCRAM secret and `may_say_password` is set (nobody can eavesdrop): the client
  // then has to send its password.
  std::optional<ScramExchange> BeginScram(const std::string& user, bool may_say_password);

  // Creates root on first start (docs/http.md). Root takes the password only if it has none.
  Status EnsureRoot(std::string_view root_password);
  Result<bool> NeedsSetup();
  [[nodiscard]] size_t memory_bytes() const;
  void TrimCache();

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace kalamdb::auth
