// The part of the Authenticator that checks and hashes passwords, and makes root.
#include <fmt/format.h>

#include "auth/authenticator_state.h"
#include "auth/password.h"
#include "base/ascii.h"

namespace kalamdb::auth {

namespace {

// If the password changes during a check, the check is repeated, at most this many times.
constexpr int kMaxComparisons = 3;

// Null: the account does not allow a login with a password.
UserPtr WithPassword(const UserPtr& user) {
  const bool none = user == nullptr || user->deleted() || user->auth_type == AuthType::kOauth;
  return none ? nullptr : user;
}

std::string_view HashOf(const UserPtr& user) {
  return user == nullptr ? std::string_view() : std::string_view(user->password_hash);
}

}  // namespace

int Authenticator::Impl::NoteCost(int cost) {
  int highest = highest_cost.load();
  while (cost > highest && !highest_cost.compare_exchange_weak(highest, cost)) {
  }
  return std::max(cost, highest);
}

bool Authenticator::Impl::Compare(std::string_view password, const std::string& hash) {
  const int cost = BcryptCost(hash);
  const int highest = NoteCost(cost);
  const bool matches = cost != 0 && MatchesBcrypt(password, hash);
  if (matches && !password.empty()) return true;
  if (cost == 0) (void)MatchesBcrypt(password, DecoyHash(highest));
  for (int c = cost; c != 0 && c < highest; ++c) (void)MatchesBcrypt(password, DecoyHash(c));
  return false;
}

bool Authenticator::Impl::Compare(const ScramExchange& proof, std::string_view scram_secret) {
  if (!proof.Proves(scram_secret)) return false;
  const size_t digest = std::hash<std::string_view>()(scram_secret);
  std::atomic<size_t>& known = nonempty_secrets[digest % nonempty_secrets.size()];
  if (known == digest) return true;
  if (proof.IsOfEmptyPassword()) return false;
  known = digest;
  return true;
}

std::string Authenticator::Impl::ThrottledAs(std::string_view id, const UserPtr& user) {
  return fmt::format("{}\n{}", user == nullptr ? 0 : user->generation, id);
}

LoginThrottle::Attempt Authenticator::Impl::AttemptOf(const LoginAttempt& attempt,
                                                      const UserPtr& user) {
  const bool known = attempt.local || attempt.confirms ||
                     (user != nullptr && logins.Knows(*user, attempt.network));
  return {ThrottledAs(attempt.user, user), attempt.network, known};
}

LoginOutlook Authenticator::LookAhead(const LoginAttempt& attempt) {
  const Result<UserPtr> found = impl_->users->Find(attempt.user);
  const UserPtr user = found.ok() ? WithPassword(*found) : nullptr;
  const LoginThrottle::Attempt ahead = impl_->AttemptOf(attempt, user);
  constexpr size_t kFewNetworks = 4;
  const bool roams = ahead.known && !attempt.local && user != nullptr &&
                     impl_->logins.CountNetworks(*user) > kFewNetworks;
  return {impl_->throttle.SecondsToWait(ahead), ahead.known,
          roams ? "account " + user->id : attempt.network};
}

LoginResult Authenticator::Login(const LoginAttempt& attempt) {
  LoginResult result;
  const auto fail = [&](AuthFailure failure) {
    result.failure = failure;
    return result;
  };
  const std::string& id = attempt.user;
  if (!BadIdReason(id).empty() || IsBlank(id)) {
    return fail(AuthFailure::kMalformed);
  }
  const Result<UserPtr> found = impl_->users->Find(id);
  if (!found.ok()) return fail(AuthFailure::kBackend);
  UserPtr user = WithPassword(*found);
  // It is no secret that root exists.
  if (user != nullptr && user->id == kRootUser && user->password_hash.empty()) {
    if (attempt.password.empty()) return fail(AuthFailure::kSetupRequired);
    if (!attempt.local) return fail(AuthFailure::kRemoteDenied);
  }
  // A shell without credentials tries this at each start. It must not lock root out.
  if (user != nullptr && user->id == kRootUser && attempt.local && attempt.proof == nullptr &&
      attempt.password.empty()) {
    result.is_probe = true;
    return fail(AuthFailure::kInvalid);
  }
  const LoginThrottle::Attempt asked = impl_->AttemptOf(attempt, user);
  bool right = false;
  {
    std::optional<LoginThrottle::Turn> turn = impl_->throttle.Begin(asked);
    if (!turn) {
      result.wait_seconds = std::max(1, impl_->throttle.SecondsToWait(asked));
      return fail(AuthFailure::kTooMany);
    }
    // The password may be set again while bcrypt runs, even to the same value. The newest hash
    // decides; if it keeps changing, the last one that was checked does. Tokens of that record end
    // with its generation.
    for (int i = 1;; ++i) {
      right = attempt.proof != nullptr
                  ? impl_->Compare(*attempt.proof, ScramPart(HashOf(user)))
                  : impl_->Compare(attempt.password, std::string(BcryptPart(HashOf(user))));
      const Result<UserPtr> newest = impl_->users->Find(id);
      if (!newest.ok()) return fail(AuthFailure::kBackend);
      const UserPtr now = WithPassword(*newest);
      const bool same = HashOf(now) == HashOf(user);
      if (!same && i == kMaxComparisons) break;
      user = now;
      if (same) break;
    }
    if (right) turn->WasRight();
  }
  result.user = user;
  if (!right || user == nullptr) {
    if (user != nullptr) {
      result.wait_seconds = impl_->throttle.SecondsToWait(asked);
      const int64_t others =
          impl_->throttle.SecondsToWait({Impl::ThrottledAs(id, user), {}, false});
      impl_->logins.NoteFailure(*user,
                                others == 0 ? 0 : impl_->clock->WallMillis() + others * 1000);
    }
    return fail(AuthFailure::kInvalid);
  }
  if (attempt.confirms) return result;
  impl_->logins.NoteSuccess(*user, attempt.network);
  if (!attempt.connects) result.tokens = Issue(*user);
  return result;
}

Result<std::string> Authenticator::HashPassword(std::string_view password) {
  KDB_ASSIGN_OR_RETURN(std::string hash, HashBcrypt(password, impl_->bcrypt_cost));
  if (impl_->scram_secrets) hash += ' ' + MakeScramSecret(password);
  return hash;
}

std::optional<ScramExchange> Authenticator::BeginScram(const std::string& user,
                                                       bool may_say_password) {
  const Result<UserPtr> found = impl_->users->Find(user);
  const UserPtr account = found.ok() ? WithPassword(*found) : nullptr;
  const std::string_view secret = ScramPart(HashOf(account));
  if (!HashOf(account).empty() && secret.empty() && may_say_password) return std::nullopt;
  return ScramExchange(secret, user, impl_->secret);
}

Status Authenticator::EnsureRoot(std::string_view root_password) {
  KDB_ASSIGN_OR_RETURN(const UserPtr existing, impl_->users->Find(kRootUser));
  // Root is the oldest account, so it is the likeliest to have a cost from before it was lowered.
  impl_->NoteCost(BcryptCost(BcryptPart(HashOf(existing))));
  if (existing != nullptr && (root_password.empty() || !existing->password_hash.empty())) return {};
  std::string hash;
  if (!root_password.empty()) {
    KDB_ASSIGN_OR_RETURN(hash, HashPassword(root_password));
  }
  if (existing != nullptr) {
    return impl_->users->Change(kRootUser, [&](User* root) {
      root->password_hash = hash;
      return Status();
    });
  }
  User root;
  root.id = std::string(kRootUser);
  root.role = Role::kSystem;
  root.auth_type = AuthType::kInternal;
  root.email = "root@localhost";
  root.storage_id = catalog::kLocalStorage;
  root.password_hash = std::move(hash);
  return impl_->users->Create(std::move(root));
}

Result<bool> Authenticator::NeedsSetup() {
  KDB_ASSIGN_OR_RETURN(const UserPtr root, impl_->users->Find(kRootUser));
  return root == nullptr || root->password_hash.empty();
}

}  // namespace kalamdb::auth
