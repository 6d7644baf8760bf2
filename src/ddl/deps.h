// What DDL statements work with, and how they get into the audit log.
#pragma once

#include <functional>
#include <string>

#include "auth/audit.h"
#include "auth/users.h"
#include "base/clock.h"
#include "base/logging.h"
#include "binder/context.h"
#include "binder/statement_scope.h"
#include "catalog/catalog.h"
#include "config/config.h"
#include "ddl/committer.h"
#include "jobs/jobs.h"
#include "query/analytics.h"
#include "query/report.h"
#include "shard/executor.h"

namespace kalamdb::ddl {

using query::Report;
using Scope = query::StatementScope;

// Not owned; all outlive the statements.
struct Deps {
  const ServerConfig* config = nullptr;
  const Clock* clock = nullptr;
  Logger* log = nullptr;
  query::Sources sources;
  query::AnalyticalEngine* analytics = nullptr;  // null in a minimal build
  shard::CommandExecutor* executor = nullptr;
  auth::Users* users = nullptr;
  auth::AuditLog* audit = nullptr;
  jobs::Jobs* jobs = nullptr;
  // A statement's changes of the catalog go here and not to `executor`, so that a transaction gets
  // them.
  Committer* committer = AtOnce();
  // False while the server takes back a change, which it must do whatever became of the account.
  bool checks_actor = true;
};

// Executes the command while the job of this thread is paused, so that the account's next statement
// may begin meanwhile. `sender` becomes shard::Command::sender.
shard::CommandOutcome CommitPaused(shard::CommandExecutor* executor, size_t sender,
                                   shard::Command command);

inline Deps ForUndoing(Deps deps) {
  deps.checks_actor = false;
  return deps;
}

// What the actor may write at once (execution.max_user_writes); 0: no limit.
inline uint64_t MostWritesOf(const Deps& deps, const Scope& scope) {
  return !IsTrusted(scope.actor_role) ? deps.config->execution.max_user_writes : 0;
}

// Fails if the actor's account has lost the rights with which the statement began. Call it before
// committing what may have taken long.
inline Status CheckActor(const Deps& deps, const Scope& scope) {
  if (!deps.checks_actor) return {};
  return deps.users->CheckStillAdmits(scope.actor, scope.actor_role, scope.actor_access);
}

// The account whose open jobs are counted; empty for an administrator, whose jobs are not.
std::string CountedAccount(const Scope& scope);

// What `scope`'s actor did, for the audit log.
auth::AuditEntry MakeAuditEntry(const Scope& scope, std::string action, std::string target,
                                std::string details = {});

// The last step before a statement's change is applied: CheckActor, because the statement may have
// scanned rows or waited for the catalog's lock, and then the entry in the audit log.
Status SignChange(const Deps& deps, const Scope& scope, catalog::MetaChange* change,
                  std::string action, std::string target, std::string details);

// Committer::Apply, for a change that has its audit entry elsewhere or needs none. kInternal: the
// caller does not hold the catalog's lock, so the change may undo that of another statement.
Status CommitChange(const Deps& deps, catalog::MetaChange change);
// SignChange and CommitChange.
Status CommitAudited(const Deps& deps, const Scope& scope, catalog::MetaChange change,
                     std::string action, std::string target, std::string details = {});

// Records an audit entry that belongs to no commit, without waiting. A failure is logged.
void RecordAudit(const Deps& deps, auth::AuditEntry entry);

}  // namespace kalamdb::ddl
