#include "backup/backup.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <optional>
#include <utility>
#include <vector>

#include "backup/backup_format.h"
#include "base/local_files.h"
#include "base/secret_file.h"
#include "cold/checksum.h"
#include "cold/segment.h"
#include "cold/upload_record.h"
#include "storage/checkpoint_check.h"
#include "storage/data_directory.h"
#include "storage/format_file.h"
#include "storage/prefix_walk.h"

namespace kalamdb::backup {
namespace {

namespace fs = std::filesystem;
namespace part = storage::part;

class Backup {
 public:
  Backup(const BackupSource& source, fs::path directory, const StopToken& stop)
      : source_(source), directory_(std::move(directory)), stop_(stop) {}

  Result<uint64_t> Write(const std::function<bool()>& may_complete) {
    KDB_RETURN_IF_ERROR(CheckPlace());
    KDB_RETURN_IF_ERROR(MakeDirectory(directory_));
    KDB_RETURN_IF_ERROR(ListCopies().status());  // a directory of others gets no lock file
    KDB_ASSIGN_OR_RETURN(const DirectoryLock lock, LockDirectory(directory_));
    KDB_ASSIGN_OR_RETURN(const std::vector<uint64_t> copies, ListCopies());
    KDB_ASSIGN_OR_RETURN(const std::string owner,
                         ReadOrCreateSecret(source_.data.Path(part::kOwner)));
    const std::string server = HexEncode(AsBytes(Sha256(owner)));
    const Result<BackupMark> former = ReadMark(directory_);
    if (IsTransient(former.code())) return former.status();
    if (former.ok() && !former->server.empty() && former->server != server) {
      return InvalidOperation(
          fmt::format("'{}' holds the backup of another server; choose another directory, or "
                      "delete that backup",
                      directory_.string()));
    }
    if (former.ok()) former_ = directory_ / former->copy;
    // Without a mark any of the copies may be the good one, so none is overwritten.
    const uint64_t last = former.ok()      ? *NumberOfCopy(former->copy)
                          : copies.empty() ? 0
                                           : std::ranges::max(copies);
    if (!copies.empty() && std::ranges::max(copies) > last + 1)
      return HoldsOtherFiles(NameOfCopy(std::ranges::max(copies)));
    copy_ = CopyAt(last + 1);
    KDB_RETURN_IF_ERROR(RemoveCopy(copy_));  // of a try that was cut off
    const Status copied = Copy();
    Result<uint64_t> bytes =
        copied.ok() ? PrepareMark(directory_, {copy_.filename(), server}, stop_) : copied;
    if (bytes.ok() && !may_complete()) bytes = InvalidOperation("the backup was cancelled");
    if (!bytes.ok()) {
      DiscardPreparedMark(directory_);
      (void)RemoveCopy(copy_);  // else the next backup does it
      return bytes;
    }
    // After a failure here the mark may name either copy, so both stay.
    KDB_RETURN_IF_ERROR(PublishMark(directory_));
    for (const uint64_t number : copies) {
      if (CopyAt(number) == copy_) continue;
      // It may hold the data of an erased account, so the operator has to know.
      if (const Status removed = RemoveCopy(CopyAt(number)); !removed.ok()) {
        return InvalidOperation(
            fmt::format("the backup is complete, but its former copy '{}' cannot be deleted: {}",
                        CopyAt(number).string(), removed.message()));
      }
    }
    return bytes;
  }

 private:
  [[nodiscard]] fs::path CopyAt(uint64_t number) const { return directory_ / NameOfCopy(number); }

  // KILL JOB does not end the removal. A stop of the server does, because a node that changes its
  // role must not wait for it.
  Status RemoveCopy(const fs::path& copy) const {
    StopToken stop;
    stop.WatchServer(source_.stopping);
    return RemoveTree(copy, &stop);
  }

  Status CopyFile(const fs::path& from, const fs::path& to) const {
    return CopyTree(from, to, DatabaseFiles(nullptr));
  }

  [[nodiscard]] Status HoldsOtherFiles(std::string_view example) const {
    return InvalidOperation(
        fmt::format("'{}' holds other files, such as '{}'; a backup needs a directory of its own",
                    directory_.string(), example));
  }

  [[nodiscard]] Status CheckPlace() const {
    // The next backup to that directory would remove this one with the copy around it.
    for (fs::path part = directory_.parent_path(); part.has_relative_path();
         part = part.parent_path()) {
      if (NumberOfCopy(part.filename().string()) && ReadMark(part.parent_path()).ok()) {
        return InvalidOperation(fmt::format("'{}' is within another backup", directory_.string()));
      }
    }
    return CheckIsOutside(source_.data, directory_);
  }

  // The numbers of the copies. An error if the directory holds anything else.
  [[nodiscard]] Result<std::vector<uint64_t>> ListCopies() const {
    std::vector<uint64_t> numbers;
    KDB_ASSIGN_OR_RETURN(const auto entries, ListDirectory(directory_));
    // Even a backup that was cut off has left its lock file.
    const bool marked = std::ranges::any_of(
        entries, [](const fs::path& entry) { return IsMarkName(entry.filename().string()); });
    for (const fs::path& entry : entries) {
      const std::string name = entry.filename();
      if (const std::optional<uint64_t> number = NumberOfCopy(name)) {
        // Another backup, whose directory happens to have such a name.
        const Result<BackupMark> mark = ReadMark(entry);
        if (IsTransient(mark.code())) return mark.status();
        if (mark.ok() || !marked) return HoldsOtherFiles(name);
        numbers.push_back(*number);
      } else if (!IsMarkName(name) && !IsLostAndFound(name)) {
        return HoldsOtherFiles(name);
      }
    }
    return numbers;
  }

  Status Copy() const {
    KDB_RETURN_IF_ERROR(MakeDirectory(copy_ / part::kLocalStorage.name));
    // As private as the data directory. Some file systems have no permissions, which is no error.
    std::error_code unsupported;
    fs::permissions(copy_, fs::perms::owner_all, unsupported);
    // Files of tables that are dropped meanwhile stay for as long as somebody reads them.
    const storage::SnapshotPtr reader = source_.store->GetSnapshot();
    KDB_RETURN_IF_ERROR(
        source_.store->Checkpoint(copy_ / part::kStore.name,
                                  former_.empty() ? former_ : former_ / part::kStore.name, &stop_));
    const storage::SnapshotPtr after = source_.store->GetSnapshot();
    // A damaged copy must not take the place of a good one.
    KDB_RETURN_IF_ERROR(storage::VerifyCheckpoint(copy_ / part::kStore.name, &stop_));
    KDB_RETURN_IF_ERROR(CopySegments(reader.get()));
    KDB_RETURN_IF_ERROR(CopyUploads(reader, after));
    KDB_RETURN_IF_ERROR(WriteSmallFile(copy_ / kPartOfBackup, ""));
    KDB_RETURN_IF_ERROR(storage::WriteFormat(storage::DataDirectory(copy_)));
    return SyncFileSystem(directory_);
  }

  // Path and size are not enough: the former copy may be of another data directory, or damaged.
  [[nodiscard]] bool FormerHas(const fs::path& name, const cold::Segment& segment) const {
    std::error_code missing;
    if (former_.empty() || fs::file_size(former_ / name, missing) != segment.bytes) return false;
    const Result<bool> intact = cold::MatchesSegment(segment, former_ / name);
    return intact.ok() && *intact;
  }

  // Whether the segment is of a dropped table, or its rows were erased with their account. Its file
  // may be gone while the record waits for other files. A service may have written new rows since.
  [[nodiscard]] Result<bool> AwaitsDeletion(std::string_view scope, const cold::Segment& segment,
                                            const storage::Snapshot* snapshot) const {
    storage::OwnedKey part;
    if (!part.Read(scope)) return Corruption("the key of a segment is damaged");
    if (source_.catalog->TableAt(part.table, *snapshot).code() == ErrorCode::kTableNotFound)
      return true;
    if (part.owner.empty()) return false;
    // An erasure takes all rows, so what is left is newer than the segment.
    std::string newer(scope);
    storage::AppendSeqKey(&newer, segment.until + 1);
    const storage::Iterator oldest =
        storage::WalkPrefix(*source_.store, storage::Family::kSeqs, scope, snapshot);
    KDB_RETURN_IF_ERROR(oldest.status());
    if (oldest.Valid() && oldest.key() < newer) return false;
    return source_.is_erased_account(part.owner);
  }

  Status CopySegments(const storage::Snapshot* snapshot) const {
    return cold::ForEachSegment(
        *source_.store, snapshot, "",
        [&](std::string_view scope, const cold::Segment& segment) -> Result<bool> {
          KDB_RETURN_IF_ERROR(stop_.Check());
          const fs::path name =
              fs::path(part::kLocalStorage.name) / segment.storage_id / segment.path;
          if (FormerHas(name, segment)) {
            KDB_RETURN_IF_ERROR(CopyFile(former_ / name, copy_ / name));
            return true;
          }
          const Result<cold::LocalFile> from = source_.storages->Fetch(segment, &stop_);
          if (!from.ok()) {
            KDB_ASSIGN_OR_RETURN(const bool excused, AwaitsDeletion(scope, segment, snapshot));
            if (excused) return true;
            return from.status();
          }
          KDB_ASSIGN_OR_RETURN(const bool intact, cold::MatchesSegment(segment, **from));
          if (!intact) return cold::Storages::Damaged(segment);
          KDB_RETURN_IF_ERROR(CopyFile(**from, copy_ / name));
          return true;
        });
  }

  // Uploads go on meanwhile, so they are listed right after the checkpoint. Those that it names are
  // all there: none is deleted while an older snapshot is read.
  Status CopyUploads(const storage::SnapshotPtr& before, const storage::SnapshotPtr& after) const {
    return cold::ForEachUpload(
        *source_.store, after.get(), "", [&](const cold::Upload& upload) -> Status {
          KDB_RETURN_IF_ERROR(stop_.Check());
          const fs::path name =
              fs::path(part::kLocalStorage.name) / upload.storage_id / upload.path;
          const fs::path to = copy_ / name;
          std::error_code missing;
          if (!former_.empty() && cold::CheckUploadFile(upload, (former_ / name).string()).ok()) {
            return CopyFile(former_ / name, to);
          }
          const Result<std::string> from =
              source_.storages->Locate(upload.storage_id, upload.path, upload.size, to, &stop_);
          Status copied = from.ok() ? cold::CheckUploadFile(upload, *from) : from.status();
          if (copied.ok() && *from != to.string()) copied = CopyFile(*from, to);
          if (copied.ok()) return {};
          // The file may not be stored yet, or may be deleted already. The checkpoint lies between
          // the two snapshots, so it may need what either uses.
          fs::remove(to, missing);
          for (const storage::Snapshot* snapshot : {before.get(), after.get()}) {
            KDB_ASSIGN_OR_RETURN(const bool in_use,
                                 cold::IsInUse(*source_.store, snapshot, source_.catalog, upload));
            if (in_use) return copied;
          }
          return {};
        });
  }

  const BackupSource& source_;
  const fs::path directory_;
  const StopToken& stop_;
  fs::path copy_, former_;  // `former_` is empty when there is none
};

}  // namespace

Result<uint64_t> WriteBackup(const BackupSource& source, const std::string& directory,
                             const StopToken& stop, const std::function<bool()>& may_complete) {
  return Backup(source, directory, stop).Write(may_complete);
}

}  // namespace kalamdb::backup
