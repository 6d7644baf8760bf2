#include "engine/execute_as.h"

#include <fmt/format.h>
#include "sql/lexer.h"

namespace kalamdb::engine {

namespace {

bool MayTarget(Role actor, Role target, bool self) {
  if (self) return true;
  switch (actor) {
    case Role::kSystem:
      return true;
    case Role::kDba:
      return target <= Role::kDba;
    case Role::kService:
      return target <= Role::kService;
    default:
      return false;
  }
}

Result<Scope> Impersonate(const EngineDeps& deps, const Scope& actor, const std::string& target,
                          bool audits_success) {
  if (const std::string_view reason = BadIdReason(target); !reason.empty()) {
    return Status(ErrorCode::kInvalidInput, fmt::format("EXECUTE AS USER target {}", reason));
  }
  // Ids without an account count as role user; dropped accounts keep their role for this check.
  KDB_ASSIGN_OR_RETURN(const auth::UserPtr user, deps.users->Find(target));
  const Role target_role = user == nullptr ? Role::kUser : user->role;
  const bool allowed = MayTarget(actor.actor_role, target_role, target == actor.actor);
  auth::AuditEntry entry = ddl::MakeAuditEntry(
      actor, allowed ? "EXECUTE_AS_USER" : "EXECUTE_AS_USER_DENIED", "user:" + target);
  entry.subject_user = target;
  entry.details =
      fmt::format(R"({{"actor_role":"{}",{}"success":{}}})", RoleTitle(actor.actor_role),
                  allowed ? "" : R"("reason":"role_not_allowed",)", allowed);
  if (!allowed || audits_success) {
    RecordAudit(deps, std::move(entry));
  }
  if (!allowed) {
    // Not why: that would tell the target's role.
    return Unauthorized(
        fmt::format("EXECUTE AS USER is not authorized: actor '{}' with role {} cannot target '{}'",
                    actor.actor, RoleTitle(actor.actor_role), target));
  }
  Scope scope = actor;
  scope.user = target;
  scope.role = Role::kUser;  // whatever the target's own role: no rights travel this way
  scope.as_other = true;
  return scope;
}

}  // namespace

Result<std::string> TargetOf(const sql::Impersonation& written, std::span<const Value> params) {
  if (written.parameter == 0) {
    const size_t quoted = written.user.starts_with('$') ? sql::ParameterNumber(written.user) : 0;
    if (quoted == 0 || quoted > params.size()) return written.user;
    return Status(
        ErrorCode::kParameterBinding,
        fmt::format("EXECUTE AS USER takes the parameter {} without quotes", written.user));
  }
  if (written.parameter <= std::ssize(params)) {
    const Datum& id = params[static_cast<size_t>(written.parameter) - 1].datum();
    if (!id.null && id.kind == TypeKind::kText) return std::string(id.text());
    if (!id.null && IsInteger(id.kind)) return std::to_string(id.i);
  }
  return Status(ErrorCode::kParameterBinding,
                fmt::format("EXECUTE AS USER needs a user id as parameter ${}", written.parameter));
}

Result<Scope> ImpersonatedScope(const EngineDeps& deps, const Scope& actor,
                                const std::string& target) {
  return Impersonate(deps, actor, target, /*audits_success=*/true);
}

Result<Scope> ImpersonatedScopeAhead(const EngineDeps& deps, const Scope& actor,
                                     const std::string& target) {
  return Impersonate(deps, actor, target, /*audits_success=*/false);
}

}  // namespace kalamdb::engine
