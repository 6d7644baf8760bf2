// Uploaded files: puts them into their storage, and deletes those that no row names
// (docs/decisions/034-files-belong-to-rows.md).
//
// One commit writes the record of a file and a note that no row may have it. Then the file is stored,
// and then its statement runs. So whatever cuts an upload off, the note leads to what is left of it.
#pragma once

#include <memory>
#include <mutex>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "base/id_source.h"
#include "cold/storages.h"
#include "cold/upload_record.h"
#include "jobs/jobs.h"
#include "shard/executor.h"
#include "shard/shard_map.h"

namespace kalamdb::cold {

// Not owned; all outlive the uploads.
struct UploadDeps {
  storage::HotStore* store = nullptr;
  catalog::Catalog* catalog = nullptr;
  Storages* storages = nullptr;
  shard::CommandExecutor* executor = nullptr;
  IdSource* ids = nullptr;
  const Clock* clock = nullptr;
  shard::ShardMap shards;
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
  // Registers the work that deletes files; `jobs` has not started, and outlives it.
  Uploads(UploadDeps deps, jobs::Jobs* jobs);

  // While it lives, its files stay although no row names them. It may end on any thread.
  using Hold = std::shared_ptr<const void>;
  // Stores files for an owner's part of a table. The caller deletes what is left at their paths.
  Result<Hold> Add(const catalog::TableInfo& table, const std::string& owner,
                   const std::string& uploader, std::span<StagedFile* const> files,
                   const StopToken& stop);
  // There is a note about a file or a dropped column (catalog/meta_keys.h). Does not block.
  void CollectSoon();
  // Deletes the files of the parts whose scope begins with `prefix`: a table or an account that is
  // gone. May be called again after any part of its work.
  Status RemoveAll(std::string_view prefix, const StopToken& stop);

 private:
  // A note, and the file that no row named when it was read.
  struct Unused {
    std::string note;
    Upload upload;
  };
  // Of one walk over the notes.
  struct Pass {
    catalog::MetaChange change;
    std::vector<Unused> unused;
    std::set<std::string> away;  // storages that have failed
    size_t deleted = 0;
    Status failed;
  };

  Result<uint64_t> NextNumber(std::string_view scope) const;
  [[nodiscard]] bool IsHeld(int64_t id);
  Result<jobs::RecurringOutcome> Collect(const StopToken& stop);
  Status ReleaseDroppedColumns(const StopToken& stop) const;
  Status ReadNote(std::string_view note, Pass* pass);
  Status DeleteUnused(Pass* pass, const StopToken& stop) const;
  // Commits the change if it is large or `last`.
  Status Commit(catalog::MetaChange* change, bool last) const;

  const UploadDeps deps_;
  jobs::RecurringWork* collection_ = nullptr;
  std::mutex mutex_;
  std::set<int64_t> held_;  // ids; under mutex_
  // Of Collect alone: the notes that wait for older readers to end, and since when.
  storage::SnapshotPtr notes_;
  int64_t notes_millis_ = 0;
};

}  // namespace kalamdb::cold
