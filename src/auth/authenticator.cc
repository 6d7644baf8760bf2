#include "auth/authenticator.h"

#include <fmt/format.h>

#include <optional>

#include "auth/authenticator_state.h"
#include "base/characters.h"
#include "base/id_source.h"
#include "base/sha256.h"

namespace kalamdb::auth {

namespace {

constexpr std::string_view kOfTheFuture =
    "it is not valid yet: check the clocks of this server and of its issuer";
// The refresh token outlives the access token by this factor.
constexpr int64_t kRefreshFactor = 7;
// The wrong passwords per minute that an address may send, for each allowed login per second.
constexpr double kWrongPerAllowed = 3;

std::optional<Role> RoleOf(std::string_view name) {
  for (const Role role : {Role::kUser, Role::kService, Role::kDba, Role::kSystem}) {
    if (RoleName(role) == name) return role;
  }
  return std::nullopt;
}

TokenCheck Refuse(AuthFailure failure) {
  TokenCheck check;
  check.failure = failure;
  return check;
}

AuthFailure CheckTimes(int64_t now, int64_t expires, int64_t not_before, int64_t issued_at) {
  if (now > expires + kLeewaySeconds) return AuthFailure::kExpired;
  if (now < not_before - kLeewaySeconds || now < issued_at - kLeewaySeconds) {
    return AuthFailure::kInvalid;
  }
  return AuthFailure::kNone;
}

std::string NameOf(TicketPurpose purpose) {
  return purpose == TicketPurpose::kSignup ? "signup" : "reset";
}

// How long a follower waits for an account that the leader has.
constexpr std::chrono::seconds kReplicaWait{2};

// Claims::asker of a ticket. It changes when the access tokens of that account end.
std::string AskerClaim(std::string_view user, Role role, uint32_t oldest_access) {
  return fmt::format("{}/{}/{}", user, RoleName(role), oldest_access);
}

}  // namespace

int64_t Authenticator::Impl::OldestIssue() const {
  // If the clock was wrong at the restore, no token at all would be valid.
  const bool applies =
      oldest_token_seconds != 0 && oldest_token_seconds <= now_seconds() + kLeewaySeconds;
  return applies ? oldest_token_seconds : INT64_MIN;
}

AuthFailure Authenticator::Impl::Verify(std::string_view token, Claims* claims,
                                        bool to_revoke) const {
  std::optional<Jwt> jwt = ReadJwt(token);
  if (!jwt) return AuthFailure::kMalformed;
  if (issuers.Trusts(jwt->issuer)) return AuthFailure::kForeign;
  if (jwt->issuer != kIssuer) {
    LogRefusal(*jwt, "its issuer is not trusted (auth.jwt_trusted_issuers, auth.oidc)");
    return AuthFailure::kInvalid;
  }
  if (!VerifyHs256(*jwt, secret)) return AuthFailure::kInvalid;
  if (!jwt->unverified_claims) return AuthFailure::kInvalid;
  *claims = std::move(*jwt->unverified_claims);
  const AuthFailure times =
      CheckTimes(to_revoke ? std::max(now_seconds(), claims->issued_at) : now_seconds(),
                 claims->expires, claims->not_before.value_or(INT64_MIN / 2), claims->issued_at);
  if (times == AuthFailure::kInvalid) LogRefusal(*jwt, kOfTheFuture);
  if (times != AuthFailure::kNone) return times;
  if (claims->issued_at < OldestIssue()) return AuthFailure::kInvalid;
  return claims->subject.empty() ? AuthFailure::kEmptySubject : AuthFailure::kNone;
}

void Authenticator::Impl::LogRefusal(const Jwt& jwt, std::string_view why) const {
  const int64_t now = clock->MonotonicMicros();
  int64_t next = next_complaint_micros.load();
  if (log == nullptr || now < next ||
      !next_complaint_micros.compare_exchange_strong(next, now + 1'000'000)) {
    return;
  }
  constexpr size_t kShown = 200;
  log->Warn("auth", "a token of '{}' is refused: {}", CutAtCharacter(jwt.issuer, kShown), why);
}

Result<UserPtr> Authenticator::Impl::AccountOf(const std::string& issuer,
                                               const VerifiedClaims& claims, Patience patience) {
  const ExternalLink link{issuer, claims.subject};
  KDB_ASSIGN_OR_RETURN(UserPtr user, users->FindLinked(link));
  if (user == nullptr && leader_refuses) return Status(ErrorCode::kNeedsWorker, "");
  if (user != nullptr || !role_of_new || !claims.audience_checked) return user;
  if (patience == Patience::kNone) return Status(ErrorCode::kNeedsWorker, "");
  const std::string& name = link.subject;
  // OpenID subjects are ASCII. Other characters could imitate another user's name.
  const bool plain = std::ranges::all_of(name, [](char c) { return c > ' ' && c < '\x7f'; });
  if (!plain || !BadIdReason(name).empty() || IsOperatorsName(name)) {
    return Unauthorized(fmt::format("no account may be called '{}'", name));
  }
  User created;
  created.id = name;
  created.role = *role_of_new;
  created.auth_type = AuthType::kOauth;
  created.auth_data = link.ToJson();
  if (CheckEmail(claims.email).ok()) created.email = claims.email;
  catalog::MetaChange audited;
  if (audit != nullptr) {
    AuditEntry entry = AccountAuditEntry("SIGN_UP", name, name, /*ip=*/"");
    entry.details = link.ToJson();
    audit->AddTo(&audited, std::move(entry));
  }
  const Status done = users->Create(std::move(created), nullptr, std::move(audited));
  // Two first requests may come at once.
  if (!done.ok() && done.code() != ErrorCode::kAlreadyExists) return done;
  KDB_ASSIGN_OR_RETURN(user, users->FindLinked(link));
  if (user == nullptr) return Unauthorized(std::string(done.message()));
  if (done.ok() && log != nullptr) {
    log->Info("auth", "account '{}' is made for an identity of {}", user->id, link.issuer);
  }
  return user;
}

AuthFailure Authenticator::Impl::CheckAccount(const AccountState& account, std::optional<Role> role,
                                              bool outdated) const {
  if (!account.active) return AuthFailure::kUserGone;
  if (role && *role != account.role) return AuthFailure::kRoleChanged;
  return outdated ? AuthFailure::kInvalid : AuthFailure::kNone;
}

TokenCheck Authenticator::Impl::CheckAccount(const VerifiedToken& token) const {
  TokenCheck check;
  const Result<AccountState> account = users->FindState(token.user);
  check.failure =
      account.ok() ? CheckAccount(*account, token.role, token.generation < account->oldest_access)
                   : AuthFailure::kBackend;
  if (check.ok()) {
    check.identity = {token.user, account->role, account->oldest_access};
    check.expires_seconds = token.expires + kLeewaySeconds;
  } else if (leader_refuses && account.ok() &&
             (!account->exists || (check.failure == AuthFailure::kRoleChanged &&
                                   token.generation > account->generation))) {
    check.failure = AuthFailure::kForeign;  // the token is newer than this node's accounts
  }
  return check;
}

Tokens Authenticator::Impl::Issue(const User& user, TokenFamily token) const {
  Claims claims;
  claims.issuer = std::string(kIssuer);
  claims.subject = user.id;
  claims.issued_at = std::max(now_seconds(), OldestIssue());
  claims.email = user.email;
  claims.role = std::string(RoleName(user.role));
  claims.generation = user.generation;
  Tokens tokens;
  const int64_t lifetime = expiry_hours * 3600;
  tokens.access_expires_seconds = claims.issued_at + lifetime;
  tokens.refresh_expires_seconds = claims.issued_at + lifetime * kRefreshFactor;
  claims.token_type = "access";
  claims.expires = tokens.access_expires_seconds;
  // Two logins in one second get different tokens, by which topics tell their consumers apart.
  constexpr size_t kDigitsOfLogin = 12;
  claims.login = token.id.substr(0, kDigitsOfLogin);
  tokens.access = SignHs256(claims, secret);
  claims.token_type = "refresh";
  claims.expires = tokens.refresh_expires_seconds;
  claims.login = std::move(token.id);
  claims.turn = token.turn;
  tokens.refresh = SignHs256(claims, secret);
  return tokens;
}

AuthFailure Authenticator::Impl::VerifyRefresh(std::string_view text, UserPtr* user,
                                               TokenFamily* token, bool to_revoke) {
  if (text.empty()) return AuthFailure::kMissing;
  Claims claims;
  if (const AuthFailure failure = Verify(text, &claims, to_revoke); failure != AuthFailure::kNone) {
    return failure;
  }
  if (claims.token_type != "refresh") return AuthFailure::kNotRefresh;
  std::optional<Role> role;
  if (claims.role) {
    role = RoleOf(*claims.role);
    if (!role) return AuthFailure::kRoleChanged;
  }
  Result<UserPtr> found = users->Find(claims.subject);
  if (!found.ok()) return AuthFailure::kBackend;
  *user = found.Take();
  token->id = std::move(claims.login);
  token->turn = static_cast<uint32_t>(claims.turn);
  token->expires_seconds = claims.expires;
  if (*user == nullptr) return AuthFailure::kUserGone;
  return CheckAccount((*user)->state(), role, claims.generation != (*user)->generation);
}

Authenticator::Authenticator(const AuthConfig& config, Users* users, const Clock* clock,
                             WorkerRunner run_later, uint32_t logins_per_second, Logger* log)
    : impl_(new Impl{config.jwt_secret,
                     config.jwt_expiry_hours,
                     static_cast<int>(config.bcrypt_cost),
                     users,
                     clock,
                     {users, clock, std::move(run_later)},
                     {clock, kWrongPerAllowed * logins_per_second},
                     {config.issuers, clock, log},
                     log,
                     config.auto_provision ? RoleOf(config.default_role) : std::nullopt,
                     config.scram_secrets}) {}

Authenticator::~Authenticator() = default;

std::string Authenticator::IssueTicket(TicketPurpose purpose, const Ticket& ticket,
                                       const Identity& asker, int64_t expires_seconds) {
  Claims claims;
  claims.asker = AskerClaim(asker.user, asker.role, asker.oldest_access.value_or(0));
  claims.issuer = std::string(kIssuer);
  claims.subject = ticket.user;
  claims.issued_at = std::max(impl_->now_seconds(), impl_->OldestIssue());
  claims.expires = expires_seconds;
  claims.generation = ticket.generation;
  claims.role = ticket.role;
  claims.token_type = NameOf(purpose);
  return SignHs256(claims, impl_->secret);
}

std::optional<Ticket> Authenticator::ReadTicket(TicketPurpose purpose, std::string_view token) {
  Claims claims;
  if (token.empty() || token.size() > kMaxTokenBytes ||
      impl_->Verify(token, &claims) != AuthFailure::kNone || claims.token_type != NameOf(purpose)) {
    return std::nullopt;
  }
  // Tickets of earlier versions name no asker. No id holds a slash.
  if (claims.asker) {
    const Result<UserPtr> found =
        impl_->users->Find(claims.asker->substr(0, claims.asker->find('/')));
    const UserPtr asker = found.ok() ? *found : nullptr;
    if (asker == nullptr || asker->deleted() ||
        *claims.asker != AskerClaim(asker->id, asker->role, asker->oldest_access)) {
      return std::nullopt;
    }
  }
  return Ticket{claims.subject, claims.generation, claims.role.value_or("")};
}

TokenCheck Authenticator::CheckAccessToken(std::string_view token, LastDigest* last) {
  if (token.empty()) return Refuse(AuthFailure::kMissing);
  if (token.size() > kMaxTokenBytes) return Refuse(AuthFailure::kMalformed);
  const Digest digest = last != nullptr ? last->Of(token) : Sha256(token);
  const std::optional<VerifiedToken> known = impl_->tokens.Find(digest);
  const int64_t now = impl_->now_seconds();
  if (!known || now > known->good_until) return impl_->CheckNewToken(token, digest);
  const AuthFailure times = CheckTimes(now, known->expires, known->not_before, known->issued_at);
  TokenCheck check = times == AuthFailure::kNone ? impl_->CheckAccount(*known) : Refuse(times);
  if (!check.ok()) impl_->tokens.Erase(digest);
  return check;
}

TokenCheck Authenticator::Impl::CheckNewToken(std::string_view token, const Digest& digest) {
  Claims claims;
  const AuthFailure failure = Verify(token, &claims);
  if (failure == AuthFailure::kForeign) return CheckForeign(token, Patience::kNone);
  if (failure != AuthFailure::kNone) return Refuse(failure);
  if (claims.token_type != "access") return Refuse(AuthFailure::kInvalid);
  const VerifiedToken verified{.user = std::move(claims.subject),
                               .expires = claims.expires,
                               .not_before = claims.not_before.value_or(INT64_MIN / 2),
                               .issued_at = claims.issued_at,
                               .generation = claims.generation,
                               .role = claims.role ? RoleOf(*claims.role) : std::nullopt};
  if (claims.role && !verified.role) return Refuse(AuthFailure::kInvalid);
  TokenCheck check = CheckAccount(verified);
  if (check.ok()) tokens.Add(digest, verified);
  return check;
}

TokenCheck Authenticator::Impl::CheckForeign(std::string_view token, Patience patience) {
  const std::optional<Jwt> jwt = ReadJwt(token);
  if (!jwt) return Refuse(AuthFailure::kMalformed);
  const auto refuse = [&](AuthFailure failure, std::string_view why) {
    LogRefusal(*jwt, why);
    return Refuse(failure);
  };
  // Turns the error of a step into the result.
  const auto stop = [&](const Status& status, AuthFailure unavailable) {
    if (status.code() == ErrorCode::kNeedsWorker) return Refuse(AuthFailure::kForeign);
    // Errors other than kUnauthorized were already logged where they arose.
    if (status.code() != ErrorCode::kUnauthorized) return Refuse(unavailable);
    return refuse(AuthFailure::kInvalid, status.message());
  };
  const Result<VerifiedClaims> claims = issuers.Verify(*jwt, patience);
  if (!claims.ok()) return stop(claims.status(), AuthFailure::kIssuerGone);
  const int64_t now = now_seconds();
  const AuthFailure times = CheckTimes(now, claims->expires, claims->not_before, claims->issued_at);
  if (times == AuthFailure::kExpired) return Refuse(times);
  if (times != AuthFailure::kNone) return refuse(times, kOfTheFuture);
  const Result<UserPtr> user = AccountOf(jwt->issuer, *claims, patience);
  if (!user.ok()) return stop(user.status(), AuthFailure::kBackend);
  if (*user == nullptr || (*user)->deleted()) {
    return refuse(AuthFailure::kUserGone,
                  fmt::format("no account belongs to its subject '{}'", claims->subject));
  }
  VerifiedToken verified;
  verified.user = (*user)->id;
  verified.expires = claims->expires;
  verified.not_before = claims->not_before;
  verified.issued_at = claims->issued_at;
  verified.generation = INT64_MAX;  // our logouts do not end the tokens of another issuer
  verified.good_until = now + claims->key_good_seconds;
  tokens.Add(Sha256(token), verified);
  TokenCheck check;
  check.identity = {(*user)->id, (*user)->role, (*user)->oldest_access};
  check.expires_seconds = claims->expires + kLeewaySeconds;
  return check;
}

TokenCheck Authenticator::CheckForeignToken(std::string_view token) {
  if (!impl_->leader_refuses) return impl_->CheckForeign(token, Patience::kSome);
  const std::optional<Jwt> jwt = ReadJwt(token);
  const bool own = jwt && jwt->issuer == kIssuer;
  std::optional<std::chrono::steady_clock::time_point> deadline;
  while (true) {
    const uint64_t version = impl_->users->version();
    TokenCheck check = own ? CheckAccessToken(token) : impl_->CheckForeign(token, Patience::kSome);
    if (check.failure != AuthFailure::kForeign) return check;
    if (!deadline) {
      if (impl_->leader_refuses(token)) return Refuse(AuthFailure::kUserGone);
      deadline = std::chrono::steady_clock::now() + kReplicaWait;
    }
    if (std::chrono::steady_clock::now() > *deadline ||
        !impl_->users->WaitForChange(version, *deadline))
      return Refuse(AuthFailure::kIssuerGone);
  }
}

void Authenticator::set_oldest_token(int64_t seconds) { impl_->oldest_token_seconds = seconds; }

void Authenticator::set_audit(AuditLog* audit) { impl_->audit = audit; }

void Authenticator::set_leader_refuses(std::function<bool(std::string_view)> leader_refuses) {
  impl_->leader_refuses = std::move(leader_refuses);
}

LoginResult Authenticator::LoginWithForeignToken(std::string_view token) {
  LoginResult result;
  const TokenCheck check = impl_->CheckForeign(token, Patience::kSome);
  result.failure = check.failure;
  if (!check.ok()) return result;
  Result<UserPtr> user = impl_->users->Find(check.identity.user);
  if (!user.ok() || *user == nullptr) {
    result.failure = AuthFailure::kBackend;
    return result;
  }
  result.user = user.Take();
  result.tokens = Issue(*result.user);
  return result;
}

Issuers& Authenticator::issuers() { return impl_->issuers; }

LoginResult Authenticator::Refresh(std::string_view token) {
  LoginResult result;
  TokenFamily family;
  result.failure = impl_->VerifyRefresh(token, &result.user, &family);
  if (result.failure != AuthFailure::kNone) return result;
  const User& user = *result.user;
  if (family.id.empty()) {  // a token that names no login begins one
    result.tokens = Issue(user);
    return result;
  }
  family.expires_seconds = impl_->now_seconds() + impl_->expiry_hours * 3600 * kRefreshFactor;
  switch (impl_->logins.TradeToken(user, &family)) {
    case LoginBook::Trade::kDone:
      result.tokens = impl_->Issue(user, std::move(family));
      break;
    case LoginBook::Trade::kEnded:
      result.failure = AuthFailure::kInvalid;
      break;
    case LoginBook::Trade::kStolen:
      result.failure = AuthFailure::kStolen;
      break;
  }
  return result;
}

Status Authenticator::SaveLogins() { return impl_->logins.SaveAllNow(); }

Result<UserPtr> Authenticator::EndLogin(std::string_view refresh_token,
                                        const std::function<bool(const User&)>& may_end) {
  UserPtr user;
  TokenFamily family;
  const AuthFailure failure =
      impl_->VerifyRefresh(refresh_token, &user, &family, /*to_revoke=*/true);
  if (failure == AuthFailure::kBackend)
    return Status(ErrorCode::kUnavailable, "cannot read the account");
  if (failure != AuthFailure::kNone || (may_end && !may_end(*user))) return UserPtr();
  if (!family.id.empty()) impl_->logins.EndFamily(*user, std::move(family));
  return user;
}

Status Authenticator::SaveLogins(const User& user) { return impl_->logins.SaveNow(user.id); }

bool Authenticator::StillAdmits(const Identity& identity) {
  return impl_->users->CheckStillAdmits(identity.user, identity.role, identity.oldest_access).ok();
}

Result<int64_t> Authenticator::RoleSinceMillis(std::string_view user) {
  KDB_ASSIGN_OR_RETURN(const AccountState account, impl_->users->FindState(user));
  return account.role_since_millis;
}

void Authenticator::NoteNetwork(const User& user, std::string_view network) {
  impl_->logins.NoteSuccess(user, network);
}

Tokens Authenticator::Issue(const User& user) {
  TokenFamily first;
  first.id = RandomHex32();
  return impl_->Issue(user, std::move(first));
}

Status Authenticator::LogOutEverywhere(std::string_view user) {
  return impl_->users->Change(user, [](User* account) {
    account->LogOutEverywhere();
    return Status::Ok();
  });
}

size_t Authenticator::memory_bytes() const { return impl_->tokens.bytes(); }

void Authenticator::TrimCache() {
  impl_->tokens.Clear();
  impl_->throttle.Trim();
}

}  // namespace kalamdb::auth
