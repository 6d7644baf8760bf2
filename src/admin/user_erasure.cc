#include "admin/user_erasure.h"

#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "backup/user_export.h"
#include "cold/flush_job.h"
#include "cold/part_remover.h"
#include "ddl/existing_rows.h"
#include "jobs/parameters.h"
#include "jobs/reclaim.h"
#include "jobs/reclaim_progress.h"
#include "shard/owner_eraser.h"
#include "vectors/index_files.h"

namespace kalamdb::admin {
namespace {

constexpr std::string_view kErasure = "user_cleanup";
// How long the job waits before it asks again whether the files of vector indexes are gone.
constexpr int64_t kSweepPauseMillis = 20;

// An unreachable storage must not prevent erasing the rows, so this does not fail the job.
void WarnOfUnnamedFiles(const Deps& deps, const jobs::JobContext& context, const Status& why) {
  deps.log->Warn("jobs", "job {} cannot look for files of an interrupted flush: {}", context.id,
                 why.message());
}

// Erases the rows, and the files of a first flush that no record names: a power failure, a lost
// leader or a restore can leave them. Only the rows tell where such files can be, so the files go
// first. A directory with uploads has to stay for as long as rows refer to them.
Result<size_t> EraseRows(const Deps& deps, shard::OwnerEraser* eraser,
                         const jobs::JobContext& context) {
  if (deps.flush_jobs == nullptr) return eraser->Erase(context.stop);
  const auto remove = [&](const cold::Flusher::Directory& directory) {
    // It is not interrupted, because no later run might find the directory.
    const Status removed =
        deps.sources.storages->RemoveAll(directory.storage_id, directory.path, nullptr);
    if (!removed.ok()) WarnOfUnnamedFiles(deps, context, removed);
  };
  KDB_ASSIGN_OR_RETURN(const std::vector<std::string> scopes, eraser->Scopes());
  std::vector<cold::Flusher::Directory> with_uploads;
  for (const std::string& scope : scopes) {
    KDB_RETURN_IF_ERROR(context.stop.Check());
    const auto found = deps.flush_jobs->flusher().FindUnnamedFiles(scope);
    if (IsTransient(found.code())) return found.status();
    if (!found.ok()) {
      WarnOfUnnamedFiles(deps, context, found.status());
    } else if (const std::optional<cold::Flusher::Directory>& directory = *found) {
      directory->has_uploads ? with_uploads.push_back(*directory) : remove(*directory);
    }
  }
  KDB_ASSIGN_OR_RETURN(const size_t rows, eraser->Erase(context.stop));
  std::ranges::for_each(with_uploads, remove);
  return rows;
}

Result<bool> EraseFiles(const Deps& deps, const std::string& user, const shard::OwnerEraser& eraser,
                        const jobs::JobContext& context) {
  KDB_ASSIGN_OR_RETURN(std::vector<std::string> scopes, eraser.Scopes());
  return cold::RemoveFilesOfOwner(
      {deps.sources.store, deps.sources.storages, deps.executor, deps.uploads}, user,
      std::move(scopes), context);
}

// Asks the store to rewrite every file that has bytes of the erased rows.
Result<storage::ReclaimRequest> WipeOf(const shard::OwnerEraser& eraser) {
  storage::ReclaimRequest request;
  request.thorough = true;
  KDB_ASSIGN_OR_RETURN(request.ranges, eraser.Ranges());
  return request;
}

Result<jobs::JobOutcome> EraseUser(const Deps& deps, const std::string& user,
                                   jobs::JobContext* context) {
  storage::HotStore& store = *deps.sources.store;
  const auto new_eraser = [&] {
    return shard::OwnerEraser(&store, deps.sources.catalog, deps.executor, user);
  };
  // It counts the erased rows.
  auto progress = jobs::ReclaimProgress::Parse(context->progress);
  if (!progress.deleted_by) {
    // No flush writes those rows meanwhile, and no backup looks for their files.
    if (!context->files->TryTake()) return jobs::JobOutcome::AwaitFiles();
    // From here on KILL JOB is refused. The end of this run stores that, so it outlasts a crash.
    if (!std::exchange(progress.amid_rows, true)) {
      context->progress = progress.Text();
      return jobs::JobOutcome::Again(0);
    }
    // Rows that were written during a wait go too, because the files that follow may hold them.
    shard::OwnerEraser eraser = new_eraser();
    KDB_ASSIGN_OR_RETURN(const size_t erased_rows, EraseRows(deps, &eraser, *context));
    progress.count = progress.count.value_or(0) + erased_rows;
    progress.amid_rows = false;
    // Its failure is reported at the end, so that the other data is erased anyway.
    const Status export_removed =
        backup::RemoveExport(deps.data, deps.sources.storages->replicas(), user);
    KDB_RETURN_IF_ERROR(deps.users->EraseDetails(user));
    // This comes last, because a storage may be unreachable. A failure keeps the count.
    context->progress = progress.Text();
    const Result<bool> done = EraseFiles(deps, user, eraser, *context);
    if (!done.ok()) {
      // A storage may be away for long, and the rows need not stay on this disk meanwhile. If this
      // fails or somebody still reads them, they go when the job ends.
      context->files->Release();
      if (auto request = WipeOf(eraser); request.ok() && erased_rows != 0) {
        request->deleted_by = store.LastWrite();
        (void)jobs::Reclaim(&store, request.Take(), *context);
      }
      return done.status();
    }
    if (!*done) return jobs::JobOutcome::AwaitFiles();
    KDB_RETURN_IF_ERROR(export_removed);
    progress.deleted_by = store.LastWrite();
    context->progress = progress.Text();
    context->files->Release();
  }
  const Result<bool> swept =
      deps.sources.vectors == nullptr ? true : deps.sources.vectors->HasSwept(*progress.deleted_by);
  if (swept.ok() && !*swept) return jobs::JobOutcome::Again(kSweepPauseMillis);
  KDB_ASSIGN_OR_RETURN(storage::ReclaimRequest request, WipeOf(new_eraser()));
  KDB_ASSIGN_OR_RETURN(const auto bytes,
                       jobs::ReclaimWhenUnread(&store, std::move(request), context));
  if (!bytes) return jobs::AwaitReaders();
  KDB_RETURN_IF_ERROR(swept.status());  // after the rows are wiped, which it must not prevent
  return jobs::JobOutcome::Completed(
      fmt::format("Erased what '{}' owned: {} rows", user, progress.count.value_or(0)));
}

}  // namespace

jobs::JobRequest ErasureOf(std::string_view user) {
  std::string parameters =
      jobs::Parameters().Text("user_id", user).Json("cascade", "true").Finish();
  return {kErasure, std::move(parameters), fmt::format("user-cleanup-{}", user)};
}

jobs::JobType ErasureType(const Deps& deps) {
  jobs::JobType type;
  type.name = kErasure;
  type.prefix = "UC";
  type.max_retries = ddl::kRetriesOfScans;  // nobody would notice if the job gave up
  type.run = [deps](jobs::JobContext& context) -> Result<jobs::JobOutcome> {
    KDB_ASSIGN_OR_RETURN(const std::string user,
                         jobs::TextParameter(context.parameters, "user_id"));
    Result<jobs::JobOutcome> outcome = EraseUser(deps, user, &context);
    // An operator can repair such a refusal, as that of a storage with another server's mark.
    if (outcome.code() == ErrorCode::kInvalidOperation)
      return Status(outcome.status()).As(ErrorCode::kStorage);
    return outcome;
  };
  // A table that is half erased has index entries without rows.
  type.before_kill = [](const jobs::JobRecord& job) {
    return jobs::ReclaimProgress::Parse(job.progress).amid_rows ? jobs::TooLateToKill() : Status();
  };
  return type;
}

}  // namespace kalamdb::admin
