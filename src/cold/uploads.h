// Uploaded files: puts them into their storage, and deletes those that no row names
// (docs/decisions/034-files-belong-to-rows.md).
//
// A note tells the cleanup job to check whether a file is still used. An upload first commits the
// record of its file and a note, then stores the file, and then runs its statement. So the job
// finds and deletes the remains of an upload that was cut off at any point.
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <span>
#include <string>
#include <vector>

#include "base/id_source.h"
#include "cold/file_remover.h"
#include "cold/storages.h"
#include "cold/upload_record.h"
#include "jobs/jobs.h"
#include "shard/executor.h"

namespace kalamdb::cold {

// Not owned; all outlive the uploads.
struct UploadDeps {
  storage::HotStore* store = nullptr;
  catalog::Catalog* catalog = nullptr;
  Storages* storages = nullptr;
  shard::CommandExecutor* executor = nullptr;
  IdSource* ids = nullptr;
  const Clock* clock = nullptr;
  Storages::StorageOfUser storage_of_user;
  uint64_t files_per_folder = 5000;
};

// A whole file in a temporary place of this machine.
struct StagedFile {
  std::string path;
  FileRef ref;  // Uploads::Add sets `id` and `sub`
};

// Thread-safe. Calls block.
class Uploads {
 public:
  // Registers the work that deletes files; `jobs` has not started yet, and outlives this object.
  Uploads(UploadDeps deps, jobs::Jobs* jobs);

  // A hold keeps its files from being deleted while no row names them. Any thread may release it.
  using Hold = std::shared_ptr<const void>;
  // Stores files for an owner's part of a table. The caller deletes what is left at their paths.
  Result<Hold> Add(const catalog::TableInfo& table, const std::string& owner,
                   const std::string& uploader, std::span<StagedFile* const> files,
                   const StopToken& stop);
  // Whether an upload into one of these parts is under way.
  [[nodiscard]] bool HasHoldIn(std::span<const std::string> scopes);
  // Schedules the cleanup job. Call it after a note about a file or a dropped column was written
  // (catalog/meta_keys.h). Does not block.
  void CollectSoon();
  // Cleans up after tables or an account that are gone: deletes the files and directories of the
  // parts whose scope begins with one of `prefixes`. It may be called again after a failure.
  // The caller holds `lease`: so a backup that began earlier has ended, and later ones do not copy
  // these files. The lease is released for the slow part of the work. False: another job has taken
  // it meanwhile, so await it and call this again. True: the caller has the lease, and goes on to
  // remove the segments. It does so even if some files have failed, which `*failure` then tells.
  Result<bool> RemoveParts(std::span<const std::string> prefixes, jobs::FileLease* lease,
                           const StopToken& stop, Status* failure);

 private:
  // A note, and the file that no row named when it was read.
  struct Unused {
    std::string note;
    Upload upload;
  };
  // The state of one walk over the notes.
  struct Pass {
    FileRemover remover;
    catalog::MetaChange change{};
    std::vector<Unused> unused{};
    size_t deleted = 0;
  };

  // Does the slow work, without the lease. It deletes all files but the first of each directory, by
  // which RemoveRest finds the part's directory.
  Status RemoveFiles(std::string_view prefix, jobs::FileLease* lease, FileRemover* remover,
                     const StopToken& stop);
  // Deletes the remaining files and their directories. It needs the lease: segments lie there too.
  Status RemoveRest(std::string_view prefix, FileRemover* remover, const StopToken& stop);
  Status CheckNotDropped(const catalog::StorageInfo& storage) const;
  Result<uint64_t> NextNumber(std::string_view scope) const;
  [[nodiscard]] bool IsHeld(int64_t id);
  Result<jobs::RecurringOutcome> Collect(const StopToken& stop);
  Status ReleaseDroppedColumns(const StopToken& stop) const;
  Status ReadNote(std::string_view note, Pass* pass);
  Status DeleteUnused(Pass* pass, const StopToken& stop) const;
  // Deletes the file, and adds the deletion of its record to `change`.
  Status Remove(const Upload& upload, FileRemover* remover, catalog::MetaChange* change) const;
  // Commits the change if it is large or `last`.
  Status Commit(catalog::MetaChange* change, bool last) const;

  const UploadDeps deps_;
  jobs::RecurringWork* collection_ = nullptr;
  std::mutex mutex_;
  std::map<int64_t, std::string> held_;  // the scope of each held file, by its id; under mutex_
  // Only Collect uses these: a snapshot of the notes that wait for older readers to end, and when
  // the wait began.
  storage::SnapshotPtr notes_;
  int64_t notes_millis_ = 0;
};

}  // namespace kalamdb::cold
