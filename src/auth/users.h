// Accounts: records in kMeta, read through a bounded cache, changed through the commit pipeline.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "auth/external_link.h"
#include "base/clock.h"
#include "base/ids.h"
#include "base/status.h"
#include "catalog/meta_listener.h"
#include "shard/executor.h"
#include "storage/hot_store.h"

namespace kalamdb::auth {

// The account that every server has.
inline constexpr std::string_view kRootUser = "root";

enum class AuthType : uint8_t { kPassword = 1, kOauth = 2, kInternal = 3 };

// The refresh tokens that follow from one login, each traded for the next.
struct TokenFamily {
  std::string id;
  uint32_t turn = 0;          // of the newest token, counted from the login's
  int64_t turned_millis = 0;  // when that one was given out, or when the login has ended
  int64_t expires_seconds = 0;
  bool ended = false;
};

// What each request checks its token against; the fields are those of User.
struct AccountState {
  bool active = false;  // it exists and is not dropped
  bool exists = false;
  Role role = Role::kAnonymous;
  uint32_t generation = 0;
  uint32_t oldest_access = 0;
  // The role is unchanged since this time at least; 0: always. It is that of the last edit, because
  // earlier versions could not read a record with one more time.
  int64_t role_since_millis = 0;

  // Whether a caller who was admitted with this role and this `oldest_access` may go on.
  [[nodiscard]] bool StillAdmits(Role admitted_role, uint32_t admitted_access) const {
    return active && role == admitted_role && oldest_access == admitted_access;
  }
};

struct User {
  std::string id;
  std::string password_hash;  // bcrypt, perhaps with a SCRAM secret (scram.h); empty: none
  Role role = Role::kUser;
  std::optional<std::string> email;
  AuthType auth_type = AuthType::kPassword;
  std::string auth_data;   // JSON, empty: NULL
  std::string storage_id;  // empty: NULL
  int32_t failed_logins = 0;
  int64_t locked_until_millis = 0;  // 0: not locked; likewise below
  int64_t last_login_millis = 0;
  int64_t created_millis = 0, updated_millis = 0;
  int64_t deleted_millis = 0;
  bool had_other_role = false;
  // Tokens carry the generation that they were issued in. Refresh tokens are good for the current
  // one, access tokens from `oldest_access` on.
  uint32_t generation = 0;
  uint32_t oldest_access = 0;
  // Networks from which the account logged in, the newest last, and the state of its refresh
  // tokens. Bounded; see LoginBook.
  std::vector<std::string> networks;
  std::vector<TokenFamily> families;

  [[nodiscard]] bool deleted() const { return deleted_millis != 0; }
  // As Users::EraseDetails leaves it.
  [[nodiscard]] bool erased() const {
    return deleted() && auth_type == AuthType::kPassword && password_hash.empty();
  }
  [[nodiscard]] AccountState state() const {
    return {.active = !deleted(),
            .exists = true,
            .role = role,
            .generation = generation,
            .oldest_access = oldest_access,
            .role_since_millis = had_other_role ? updated_millis : 0};
  }
  // Also ends a lock-out by wrong passwords.
  void SetPassword(std::string hash) {
    password_hash = std::move(hash);
    failed_logins = 0;
    locked_until_millis = 0;
  }
  // Revokes every token of the account; its sessions and transactions end.
  void LogOutEverywhere() { oldest_access = ++generation; }
};
using UserPtr = std::shared_ptr<const User>;

// Tokens carry the address, and a token that is too long is refused.
inline constexpr size_t kMaxEmailBytes = 512;
// kInvalidOperation: no account may have this address.
Status CheckEmail(const std::optional<std::string>& email);

// Why no new account may have this name; empty: one may.
std::string_view BadNewNameReason(std::string_view id);
// Whether people could mistake an account with this name for an operator of the server.
bool IsOperatorsName(std::string_view id);

// Thread-safe. Reads see what is committed at once, on every thread.
// Outlives the last commit of `executor`.
class Users final : public catalog::MetaListener {
 public:
  // `state_cache_bytes` bounds what FindState remembers.
  Users(storage::HotStore* store, shard::CommandExecutor* executor, const Clock* clock,
        size_t state_cache_bytes = 1 << 20);
  ~Users() override;

  [[nodiscard]] bool Keeps(std::string_view key) const override;
  void OnRecordChanged(const catalog::MetaRecordChange& change) override;

  // Null: no such user. Soft-deleted users are returned, with deleted() set.
  Result<UserPtr> Find(std::string_view id);
  // For the path of each request: its cache holds far more accounts than that of Find.
  Result<AccountState> FindState(std::string_view id);
  // kUnauthorized if the account was dropped, got another role or was logged out everywhere since a
  // request was admitted with these values. Without `oldest_access` a logout is not noticed. A name
  // that has no account passes.
  Status CheckStillAdmits(std::string_view id, Role role, std::optional<uint32_t> oldest_access);
  // The account, dropped or not, that is linked to this subject of another issuer; null: none.
  Result<UserPtr> FindLinked(const ExternalLink& link);
  // Creates the records that FindLinked needs for accounts that lack them. Call it once, at
  // start-up.
  Status LinkOldAccounts();
  Status ForEach(const std::function<bool(const User&)>& visit);
  Result<size_t> Count();  // without deleted accounts
  // Rises with every committed change of any user.
  [[nodiscard]] uint64_t version() const;
  // Blocks until the version differs from `seen`. False: the deadline came first.
  bool WaitForChange(uint64_t seen, std::chrono::steady_clock::time_point deadline);

  // Create fails with kAlreadyExists when the id exists, also soft-deleted. They wait for the
  // commit: worker threads only. `allowed`, if set, is asked while no account can change. `with`
  // becomes part of the same commit. `stored`, unless null, gets the account that is written.
  Status Create(User user, const std::function<Status()>& allowed = nullptr,
                catalog::MetaChange with = {}, User* stored = nullptr);
  // Adds a new account to the commit of a Change. Call it only from the `change` of that call.
  Status AddCreation(User* user, catalog::MetaChange* with);
  // Reads, lets `change` alter a copy, commits; serialised with other changes. kNotFound when
  // missing or deleted; an error of `change` is returned and nothing is written. `updated_millis`
  // is set here. A new password or role begins a new generation, which ends the refresh tokens.
  // `with`: what is to be part of the same commit; taken when it is made. Null: nothing.
  Status Change(std::string_view id, const std::function<Status(User*)>& change,
                catalog::MetaChange* with = nullptr, User* stored = nullptr);
  // Erases all details of a dropped account except its id, which stays taken, and the time of the
  // drop. The hash of an external identity stays too, so that it cannot come back as a new account.
  Status EraseDetails(std::string_view id);
  // Called on the commit thread after a user was dropped, changed role or logged out everywhere:
  // its sessions and transactions end.
  void set_on_rights_changed(std::function<void(std::string_view user)> f);

  [[nodiscard]] size_t memory_bytes() const;
  void TrimCache();

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace kalamdb::auth
