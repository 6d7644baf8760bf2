#include "backup/backup_jobs.h"

#include <fmt/format.h>

#include <utility>

#include "backup/restore.h"
#include "jobs/parameters.h"
#include "shard/record_log.h"

namespace kalamdb::backup {
namespace {

constexpr std::string_view kBackup = "backup";
constexpr std::string_view kRestore = "restore";

jobs::JobRequest RequestFor(std::string_view type, std::string_view directory) {
  std::string parameters = jobs::Parameters().Text("backup_path", directory).Finish();
  return {type, std::move(parameters), fmt::format("{}:{}", type, directory)};
}

Result<std::string> DirectoryOf(const jobs::JobContext& context) {
  return jobs::TextParameter(context.parameters, "backup_path");
}

}  // namespace

jobs::JobRequest BackupTo(std::string_view directory) { return RequestFor(kBackup, directory); }
jobs::JobRequest RestoreFrom(std::string_view directory) { return RequestFor(kRestore, directory); }

void RegisterBackupJobs(jobs::Jobs* jobs, const BackupSource& source, cold::FlushJobs* flush_jobs) {
  jobs::JobType backup;
  backup.name = kBackup;
  backup.prefix = "BK";
  backup.run = [=](jobs::JobContext& context) -> Result<jobs::JobOutcome> {
    KDB_ASSIGN_OR_RETURN(const std::string directory, DirectoryOf(context));
    KDB_ASSIGN_OR_RETURN(const uint64_t position, shard::ReadLogPosition(*source.store));
    KDB_ASSIGN_OR_RETURN(const uint64_t bytes,
                         WriteBackup(source, directory, context.stop, context.refuse_kill));
    std::string message = fmt::format("Backup completed: '{}' ({:.2f} MB)", directory,
                                      static_cast<double>(bytes) / 1e6);
    if (source.storages->in_cluster())
      message += fmt::format(" on node {}, with the log at least up to entry {}", source.node_id,
                             position);
    return jobs::JobOutcome::Completed(std::move(message));
  };
  // The backup contains the record of this job, which must not run again after a restore.
  backup.resumes = false;
  backup.copies_database = true;
  jobs->Register(std::move(backup));
  jobs::JobType restore;
  restore.name = kRestore;
  restore.prefix = "RS";
  restore.run = [=](jobs::JobContext& context) -> Result<jobs::JobOutcome> {
    KDB_ASSIGN_OR_RETURN(const std::string directory, DirectoryOf(context));
    if (!context.files->TryTake()) return jobs::JobOutcome::AwaitFiles();
    KDB_RETURN_IF_ERROR(StageBackup(directory, source.data, source.clock->WallMillis() / 1000,
                                    context.stop, context.refuse_kill));
    return jobs::JobOutcome::Completed(fmt::format(
        "Restore staged from '{}'. Restart server to activate restored data.", directory));
  };
  restore.resumes = false;
  jobs->Register(std::move(restore));
  // Called at each start.
  jobs::RecurringType return_files;
  return_files.name = kRestore;
  return_files.prefix = "RS";
  return_files.parameters = "{\"storages\":true}";
  return_files.run = [=](jobs::JobContext& context) -> Result<jobs::RecurringOutcome> {
    if (!context.files->TryTake()) return jobs::RecurringOutcome::AwaitFiles();
    const auto renew_manifests = [&] {
      return flush_jobs == nullptr ? Status() : flush_jobs->RenewManifests(context.stop);
    };
    KDB_RETURN_IF_ERROR(source.storages->ReturnRestored(renew_manifests, &context.stop));
    return jobs::RecurringOutcome();
  };
  jobs->Register(std::move(return_files));
}

}  // namespace kalamdb::backup
