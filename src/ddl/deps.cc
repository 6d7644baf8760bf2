#include "ddl/deps.h"

#include "workers/workers.h"

namespace kalamdb::ddl {

shard::CommandOutcome CommitPaused(shard::CommandExecutor* executor, size_t sender,
                                   shard::Command command) {
  command.sender = sender;
  const workers::WorkerPool::Pause pause(workers::kPausedByCommits);
  return executor->Execute(std::move(command));
}

std::string CountedAccount(const Scope& scope) {
  return IsAdmin(scope.actor_role) ? std::string() : scope.actor;
}

auth::AuditEntry MakeAuditEntry(const Scope& scope, std::string action, std::string target,
                                std::string details) {
  auth::AuditEntry entry;
  entry.actor = scope.actor;
  entry.action = std::move(action);
  entry.target = std::move(target);
  entry.details = std::move(details);
  entry.ip_address = scope.client_ip;
  return entry;
}

Status SignChange(const Deps& deps, const Scope& scope, catalog::MetaChange* change,
                  std::string action, std::string target, std::string details) {
  KDB_RETURN_IF_ERROR(CheckActor(deps, scope));
  deps.audit->AddTo(
      change, MakeAuditEntry(scope, std::move(action), std::move(target), std::move(details)));
  return {};
}

Status CommitChange(const Deps& deps, catalog::MetaChange change) {
  if (!deps.sources.catalog->ddl_lock().HeldByThisThread())
    return InternalError("a change of the catalog was prepared without its lock");
  return deps.committer->Apply(deps, std::move(change));
}

Status CommitAudited(const Deps& deps, const Scope& scope, catalog::MetaChange change,
                     std::string action, std::string target, std::string details) {
  KDB_RETURN_IF_ERROR(
      SignChange(deps, scope, &change, std::move(action), std::move(target), std::move(details)));
  return CommitChange(deps, std::move(change));
}

void RecordAudit(const Deps& deps, auth::AuditEntry entry) {
  // The entry is lost then, so the log keeps who did what.
  std::string what = fmt::format("{} of '{}' by '{}'", entry.action, entry.target, entry.actor);
  deps.audit->RecordAsync(
      std::move(entry), [log = deps.log, what = std::move(what)](const Status& status) {
        if (!status.ok())
          log->Repeated(LogLevel::kError, "audit", "cannot record {}: {}", what, status.message());
      });
}

}  // namespace kalamdb::ddl
