#include "admin/storage_statements.h"

#include <fmt/format.h>

#include <vector>

#include "backup/backup_jobs.h"
#include "backup/restore.h"
#include "backup/user_export.h"
#include "binder/relations.h"
#include "cold/flush_job.h"
#include "sql/names.h"

namespace kalamdb::admin {
namespace {

using sql::StorageWork;

std::string_view StatementOf(StorageWork work) {
  return work == StorageWork::kFlush ? "STORAGE FLUSH" : "STORAGE COMPACT";
}
std::string_view NounOf(StorageWork work) {
  return work == StorageWork::kFlush ? "flush" : "compaction";
}

Status CheckAvailable(const Deps& deps) {
  if (deps.flush_jobs != nullptr) return {};
  return NotImplemented("this build has no analytical engine, which writes segments");
}

Report Started(std::string message, std::vector<std::string> jobs) {
  return {.message = std::move(message), .job_ids = std::move(jobs), .warns = true};
}

// The id of the job; kNotFound: there is nothing to flush.
Result<std::string> SubmitJob(const Deps& deps, StorageWork work, const catalog::TableInfo& table) {
  if (work != StorageWork::kCompact) {
    KDB_ASSIGN_OR_RETURN(const bool pending, deps.flush_jobs->flusher().HasRowsToFlush(table));
    if (!pending) return NotFound("");
  }
  jobs::JobRequest request = work == StorageWork::kCompact ? cold::FlushJobs::CompactionOf(table)
                                                           : cold::FlushJobs::FlushOf(table);
  // The key holds only the table's name, which another table may have had.
  const auto of_another_table = [&](const jobs::JobRecord& job) {
    return job.idempotency_key == request.idempotency_key && job.parameters != request.parameters;
  };
  if (!deps.jobs->FindOpen(of_another_table).empty())
    request.idempotency_key += fmt::format("-{}", table.id);
  return deps.jobs->Submit(std::move(request));
}

// Commits the job together with its audit entry, so that no crash leaves one without the other.
// Returns the id of the job.
Result<std::string> StartAudited(const Deps& deps, const Scope& scope, jobs::JobRequest request,
                                 std::string action, std::string target) {
  catalog::MetaChange change;
  KDB_ASSIGN_OR_RETURN(const jobs::JobTicket job, deps.jobs->AddTo(&change, std::move(request)));
  KDB_RETURN_IF_ERROR(
      SignChange(deps, scope, &change, std::move(action), std::move(target), "Job: " + job.id()));
  KDB_RETURN_IF_ERROR(deps.executor->Execute(std::move(change)));
  return job.id();
}

}  // namespace

Result<Report> FlushOrCompactTable(const Deps& deps, const Scope& scope,
                                   const sql::StorageTable& s) {
  KDB_RETURN_IF_ERROR(CheckAvailable(deps));
  const std::string name = s.name.schema + "." + s.name.table;
  const auto not_for = [&](std::string_view kind) {
    return InvalidOperation(
        fmt::format("{} TABLE is not supported for {} tables", StatementOf(s.work), kind));
  };
  const std::string nothing_pending =
      fmt::format("Storage flush skipped: no pending writes for table '{}'", name);
  if (sql::IsSystemNamespace(s.name.schema)) {
    if (s.work == StorageWork::kFlush) return Report{nothing_pending};
    return not_for("SYSTEM");
  }
  const Result<query::Relation> found =
      query::FindShown(deps.sources, s.name.schema, s.name.table, "", scope.role);
  if (found.code() == ErrorCode::kNotFound || (found.ok() && found->table == nullptr))
    return NotFound(fmt::format("Table {} not found", name), Reason::kUndefinedTable);
  KDB_RETURN_IF_ERROR(found.status());
  if (found->table->kind == TableKind::kStream) return not_for("STREAM");
  const auto job = SubmitJob(deps, s.work, *found->table);
  if (s.work == StorageWork::kFlush && job.code() == ErrorCode::kNotFound)
    return Report{nothing_pending};
  if (s.work == StorageWork::kFlush && job.code() == ErrorCode::kIdempotentConflict) {
    return Report{fmt::format(
        "Storage flush skipped: a flush is already queued or running for table '{}'", name)};
  }
  KDB_RETURN_IF_ERROR(job.status());
  return Started(
      fmt::format("Storage {} started for table '{}'. Job ID: {}", NounOf(s.work), name, *job),
      {*job});
}

Result<Report> FlushOrCompactAll(const Deps& deps, const Scope& scope, const sql::StorageAll& s) {
  KDB_RETURN_IF_ERROR(CheckAvailable(deps));
  const std::string& ns = s.ns ? *s.ns : scope.ns;
  std::vector<TableId> ids;
  KDB_RETURN_IF_ERROR(
      deps.sources.catalog->ForEachOutline(ns, [&](const catalog::TableOutline& table) {
        const bool has_segments =
            table.kind == TableKind::kUser || table.kind == TableKind::kShared;
        if (has_segments && query::MayRead(table, scope.role)) ids.push_back(table.id);
        return true;
      }));
  std::vector<std::string> jobs;
  bool has_open_job = false;
  for (const TableId id : ids) {
    KDB_ASSIGN_OR_RETURN(const catalog::TablePtr table, deps.sources.catalog->FindTableOrNull(id));
    if (table == nullptr) continue;  // dropped meanwhile
    auto job = SubmitJob(deps, s.work, *table);
    has_open_job |= job.code() == ErrorCode::kIdempotentConflict;
    if (job.code() == ErrorCode::kNotFound || job.code() == ErrorCode::kIdempotentConflict)
      continue;
    KDB_RETURN_IF_ERROR(job.status());
    jobs.push_back(job.Take());
  }
  if (jobs.empty() && s.work == StorageWork::kFlush) {
    return Report{fmt::format(
        "Storage flush skipped: {} in namespace '{}'",
        has_open_job ? "a flush is already queued or running" : "no pending writes", ns)};
  }
  if (jobs.empty()) return NotFound(fmt::format("No compactable tables found in namespace {}", ns));
  return Started(fmt::format("Storage {} started for {} table(s) in namespace '{}'. Job IDs: [{}]",
                             NounOf(s.work), jobs.size(), ns, fmt::join(jobs, ", ")),
                 jobs);
}

Result<Report> BackupDatabase(const Deps& deps, const Scope& scope, const sql::BackupDatabase& s) {
  KDB_ASSIGN_OR_RETURN(
      const std::string job,
      StartAudited(deps, scope, backup::BackupTo(s.directory), "BACKUP_DATABASE", s.directory));
  return Started(fmt::format("Database backup started to '{}'. Job ID: {}", s.directory, job),
                 {job});
}

Result<Report> RestoreDatabase(const Deps& deps, const Scope& scope,
                               const sql::RestoreDatabase& s) {
  KDB_RETURN_IF_ERROR(backup::CheckBackup(s.directory));
  if (deps.sources.storages->in_cluster()) {
    return NotImplemented(
        "RESTORE DATABASE is for a server without a cluster: see 'Restoring a backup' in "
        "docs/cluster.md");
  }
  KDB_ASSIGN_OR_RETURN(
      const std::string job,
      StartAudited(deps, scope, backup::RestoreFrom(s.directory), "RESTORE_DATABASE", s.directory));
  return Started(fmt::format("Database restore started from '{}'. Job ID: {}. Server restart "
                             "required after completion.",
                             s.directory, job),
                 {job});
}

Result<Report> ExportUserData(const Deps& deps, const Scope& scope) {
  KDB_RETURN_IF_ERROR(CheckAvailable(deps));
  jobs::JobRequest request = backup::ExportOf(scope.user, deps.clock->WallMillis());
  request.account = CountedAccount(scope);
  KDB_ASSIGN_OR_RETURN(const std::string job, deps.jobs->Submit(std::move(request)));
  return Started(fmt::format("User data export started. Job ID: {}. Use SHOW EXPORT to check "
                             "status and get the download "
                             "link.",
                             job),
                 {job});
}

}  // namespace kalamdb::admin
