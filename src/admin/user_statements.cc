#include "admin/user_statements.h"

#include <fmt/format.h>

#include <boost/json.hpp>
#include <optional>

#include "admin/user_erasure.h"
#include "auth/login_reporter.h"
#include "auth/password.h"
#include "cold/storages.h"
#include "types/json_member.h"

namespace kalamdb::admin {

namespace {

Status CheckUserId(std::string_view id) {
  const std::string_view reason = auth::BadNewNameReason(id);
  if (reason.empty()) return {};
  return InvalidOperation(fmt::format("Invalid user id: {}", reason));
}

Result<std::string> HashNewPassword(const Deps& deps, std::string_view password) {
  // No login takes such a password, so it would lock the account.
  if (password.empty()) return InvalidOperation("The password must not be empty");
  if (password.size() > auth::kMaxSentPasswordBytes) {
    return InvalidOperation(
        fmt::format("The password may have at most {} bytes", auth::kMaxSentPasswordBytes));
  }
  if (deps.config->auth.enforce_password_complexity) {
    KDB_RETURN_IF_ERROR(auth::CheckPassword(password, /*complexity=*/true));
  }
  return deps.authenticator->HashPassword(password);
}

// The stored form of an OAuth account's link; the payload names the provider and the subject.
Result<std::string> OauthData(std::string_view payload) {
  if (payload.empty())
    return InvalidSql("OAuth user requires JSON payload with provider and subject");
  boost::system::error_code error;
  boost::json::value v = boost::json::parse(payload, error);
  if (error || !v.is_object()) return InvalidSql("Invalid OAuth JSON: expected an object");
  const std::string provider(TextMember(v.get_object(), "provider"));
  if (provider.empty()) return InvalidSql("OAuth user requires 'provider' field");
  const std::string subject(TextMember(v.get_object(), "subject"));
  if (subject.empty()) return InvalidSql("OAuth user requires 'subject' field");
  return auth::ExternalLink{provider, subject}.ToJson();
}

// The audit entry, as a part of the statement's commit.
catalog::MetaChange Audited(const Deps& deps, const Scope& scope, std::string action,
                            const std::string& target, std::string details) {
  catalog::MetaChange with;
  deps.audit->AddTo(&with, MakeAuditEntry(scope, std::move(action), target, std::move(details)));
  return with;
}

std::string ModificationOf(const sql::AlterUser& s) {
  switch (s.change) {
    case sql::AlterUser::Change::kPassword:
      return "SetPassword([REDACTED])";
    case sql::AlterUser::Change::kRole:
      return fmt::format("SetRole({})", RoleTitle(s.role));
    case sql::AlterUser::Change::kEmail:
      return "SetEmail([REDACTED])";
    case sql::AlterUser::Change::kStorage:
      return fmt::format("SetStorage({})", s.value);
    case sql::AlterUser::Change::kLogout:
      break;
  }
  return "Logout";
}

// What every change of an account needs: admin rights, and system rights over root and system
// accounts.
Status CheckMayChange(const Scope& scope, const auth::User& target) {
  if (target.id == auth::kRootUser && scope.role != Role::kSystem) {
    return Unauthorized("Only a System role account may change 'root'");
  }
  if (target.role == Role::kSystem && scope.role != Role::kSystem) {
    return Unauthorized("DBA cannot change an account with System role");
  }
  return {};
}

// A stolen token must not be enough to take over the account. Returns the account's generation,
// which changes with the password.
Result<uint32_t> CheckFormerPassword(const Deps& deps, const Scope& scope,
                                     const sql::AlterUser& s) {
  if (!s.former) {
    return Unauthorized(
        "Changing your own password needs the old one: SET PASSWORD '<new>' REPLACE '<old>'");
  }
  auth::LoginAttempt attempt;
  attempt.user = s.user;
  attempt.password = *s.former;
  attempt.confirms = true;
  const auth::LoginResult login = deps.authenticator->Login(attempt);
  if (login.failure == auth::AuthFailure::kTooMany) {
    return Status(ErrorCode::kTooMany,
                  fmt::format("Too many wrong passwords; retry in {} seconds", login.wait_seconds));
  }
  if (login.failure == auth::AuthFailure::kBackend)
    return Status(ErrorCode::kUnavailable, "the old password could not be checked; retry");
  if (login.failure == auth::AuthFailure::kInvalid)
    auth::LoginReporter(deps.audit, deps.log).WrongPassword(login, scope.client_ip);
  if (login.failure != auth::AuthFailure::kNone) return Unauthorized("The old password is wrong");
  return login.user->generation;
}

}  // namespace

Result<Report> CreateUser(const Deps& deps, const Scope& scope, const sql::CreateUser& s) {
  KDB_RETURN_IF_ERROR(CheckUserId(s.user));
  if (s.role == Role::kSystem && scope.role != Role::kSystem)
    return Unauthorized("DBA cannot grant System role");
  auth::User user;
  user.id = s.user;
  user.role = s.role;
  user.email = s.email;
  switch (s.auth) {
    case sql::CreateUser::Auth::kPassword: {
      user.auth_type = auth::AuthType::kPassword;
      KDB_ASSIGN_OR_RETURN(user.password_hash, HashNewPassword(deps, s.secret));
      break;
    }
    case sql::CreateUser::Auth::kOauth: {
      user.auth_type = auth::AuthType::kOauth;
      KDB_ASSIGN_OR_RETURN(user.auth_data, OauthData(s.secret));
      break;
    }
    case sql::CreateUser::Auth::kInternal:
      user.auth_type = auth::AuthType::kInternal;
      break;
  }
  KDB_RETURN_IF_ERROR(deps.users->Create(
      std::move(user), [&] { return CheckActor(deps, scope); },
      Audited(deps, scope, "CREATE_USER", s.user, fmt::format("Role: {}", RoleName(s.role)))));
  return Report{fmt::format("User '{}' created", s.user)};
}

Result<Report> AlterUser(const Deps& deps, const Scope& scope, const sql::AlterUser& s) {
  using Change = sql::AlterUser::Change;
  const bool self = s.user == scope.user && !scope.impersonating();
  const bool own_matter = s.change != Change::kRole && s.change != Change::kStorage;
  if (!IsAdmin(scope.role) && !(self && own_matter)) {
    return Unauthorized("ALTER USER requires DBA or System role");
  }
  if (s.change == Change::kRole && s.role == Role::kSystem && scope.role != Role::kSystem) {
    return Unauthorized("DBA cannot grant System role");
  }
  if (s.change == Change::kRole && s.user == auth::kRootUser && s.role != Role::kSystem) {
    return Unauthorized("'root' cannot be demoted");
  }
  std::string hash;
  std::optional<uint32_t> proven_generation;
  if (s.change == Change::kPassword && (!IsAdmin(scope.role) || s.former)) {
    if (!self) {
      // Nobody may test guesses at a password that they could not change.
      KDB_ASSIGN_OR_RETURN(const auth::UserPtr other, deps.users->Find(s.user));
      if (other != nullptr) KDB_RETURN_IF_ERROR(CheckMayChange(scope, *other));
    }
    KDB_ASSIGN_OR_RETURN(proven_generation, CheckFormerPassword(deps, scope, s));
  }
  if (s.change == Change::kPassword) {
    KDB_ASSIGN_OR_RETURN(hash, HashNewPassword(deps, s.value));
  }
  std::unique_lock<catalog::DdlLock> ddl;
  if (s.change == Change::kStorage) {
    ddl = std::unique_lock(deps.sources.catalog->ddl_lock());  // nobody drops it meanwhile
    KDB_ASSIGN_OR_RETURN(const auto storage, deps.sources.catalog->FindStorage(s.value));
    if (!storage) return NotFound(fmt::format("Storage '{}' not found", s.value));
    deps.sources.storages->NoteNewUse(s.value);
  }
  const auto change = [&](auth::User* user) -> Status {
    // No account changes while this runs. So a statement that has waited cannot undo its own
    // demotion, or the reset of its password.
    KDB_RETURN_IF_ERROR(CheckActor(deps, scope));
    if (proven_generation.value_or(user->generation) != user->generation) {
      return Unauthorized("The old password is wrong");
    }
    if (!self) KDB_RETURN_IF_ERROR(CheckMayChange(scope, *user));
    switch (s.change) {
      case Change::kPassword:
        if (user->auth_type == auth::AuthType::kOauth) {
          return InvalidOperation("That account logs in through its provider, and has no password");
        }
        user->SetPassword(hash);
        break;
      case Change::kRole:
        user->role = s.role;
        break;
      case Change::kEmail:
        user->email = s.value;
        break;
      case Change::kStorage:
        user->storage_id = s.value;
        break;
      case Change::kLogout:
        user->LogOutEverywhere();
        break;
    }
    return {};
  };
  catalog::MetaChange with =
      Audited(deps, scope, "ALTER_USER", s.user, "Modification: " + ModificationOf(s));
  KDB_RETURN_IF_ERROR(deps.users->Change(s.user, change, &with));
  return Report{fmt::format("User '{}' updated", s.user)};
}

Result<Report> DropUser(const Deps& deps, const Scope& scope, const sql::DropUser& s) {
  if (s.user == auth::kRootUser) return Unauthorized("'root' cannot be dropped");
  if (s.user == scope.actor) return Unauthorized("An account cannot drop itself");
  // The account, the job and the audit entry are one commit.
  catalog::MetaChange with;
  std::optional<jobs::JobTicket> erasure;
  if (s.cascade) {
    KDB_ASSIGN_OR_RETURN(jobs::JobTicket job, deps.jobs->AddTo(&with, ErasureOf(s.user)));
    erasure.emplace(std::move(job));
  }
  deps.audit->AddTo(&with, MakeAuditEntry(scope, "DROP_USER", s.user,
                                          erasure ? "CASCADE, Cleanup Job: " + erasure->id() : ""));
  const int64_t now = deps.clock->WallMillis();
  Status dropped = deps.users->Change(
      s.user,
      [&](auth::User* user) -> Status {
        KDB_RETURN_IF_ERROR(CheckActor(deps, scope));
        KDB_RETURN_IF_ERROR(CheckMayChange(scope, *user));
        user->deleted_millis = user->updated_millis = now;
        return {};
      },
      &with);
  if (dropped.code() == ErrorCode::kNotFound && s.cascade) {
    // One that was dropped before can still be erased.
    KDB_ASSIGN_OR_RETURN(const auth::UserPtr gone, deps.users->Find(s.user));
    if (gone != nullptr) {
      KDB_RETURN_IF_ERROR(CheckActor(deps, scope));
      KDB_RETURN_IF_ERROR(CheckMayChange(scope, *gone));
      dropped = deps.executor->Execute(std::move(with));
    }
  }
  if (dropped.code() == ErrorCode::kNotFound && s.if_exists) {
    return Report{fmt::format("User '{}' does not exist (skipped)", s.user)};
  }
  KDB_RETURN_IF_ERROR(dropped);
  if (!erasure) return Report{fmt::format("User '{}' dropped (soft delete)", s.user)};
  return Report{fmt::format("User '{}' dropped; what it owned is being erased. Cleanup job: {}",
                            s.user, erasure->id()),
                {erasure->id()}};
}

}  // namespace kalamdb::admin
