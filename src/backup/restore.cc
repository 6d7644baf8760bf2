#include "backup/restore.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>

#include <filesystem>
#include <vector>

#include "backup/backup_format.h"
#include "base/local_files.h"
#include "base/whole_number.h"
#include "catalog/catalog.h"
#include "storage/format_file.h"

namespace kalamdb::backup {
namespace {

namespace fs = std::filesystem;
namespace part = storage::part;
using storage::DataDirectory;
using storage::DataPart;

// The first file of a staged copy. It tells that copy from what an operator has put in its place.
fs::path BegunMark(const DataDirectory& staged) { return fs::path(staged.root()) / "BEGUN"; }

// `name`, with a number where that is taken.
std::string FreeName(const fs::path& directory, const std::string& name) {
  std::string free = name;
  std::error_code error;
  for (int i = 2; fs::exists(directory / free, error); ++i) free = fmt::format("{}-{}", name, i);
  return free;
}

DataDirectory Staged(const DataDirectory& data) {
  return DataDirectory(data.Path(part::kStagedRestore));
}

Status MoveIfThere(const fs::path& from, const fs::path& to) {
  KDB_ASSIGN_OR_RETURN(const bool exists, FileExists(from));
  if (!exists) return {};
  std::error_code error;
  fs::rename(from, to, error);
  return error ? FileError("move", from, error) : Status();
}

// The marks tell at every moment that the rest is the server's own, and is not complete.
Status RemoveStaged(const DataDirectory& staged) {
  const fs::path begun = BegunMark(staged);
  KDB_ASSIGN_OR_RETURN(const bool complete, FileExists(staged.CompleteMark()));
  if (complete) {
    KDB_RETURN_IF_ERROR(MoveIfThere(staged.CompleteMark(), begun));
    KDB_RETURN_IF_ERROR(SyncFileSystem(staged.root()));
  }
  KDB_ASSIGN_OR_RETURN(const auto entries, ListDirectory(staged.root()));
  for (const fs::path& entry : entries) {
    if (entry.filename() != begun.filename()) KDB_RETURN_IF_ERROR(RemoveTree(entry, nullptr));
  }
  return RemoveTree(staged.root(), nullptr);
}

// Removes an earlier staged copy, but no files of an operator.
Status ClearPlace(const DataDirectory& staged) {
  KDB_ASSIGN_OR_RETURN(const bool exists, FileExists(staged.root()));
  if (!exists) return {};
  KDB_ASSIGN_OR_RETURN(const auto entries, ListDirectory(staged.root()));
  KDB_ASSIGN_OR_RETURN(const bool begun, FileExists(BegunMark(staged)));
  KDB_ASSIGN_OR_RETURN(const bool complete, FileExists(staged.CompleteMark()));
  if (entries.empty() || begun || complete) return RemoveStaged(staged);
  return InvalidOperation(fmt::format(
      "a restore needs '{}' for its copy, but other files are there; move or delete them",
      staged.root()));
}

// The next start would fail halfway, because a mount point cannot be renamed.
Status CheckNoMountPoint(const DataDirectory& data) {
  std::vector<DataPart> moved = part::AllWith(&DataPart::restored);
  moved.push_back(part::kExports);
  for (const DataPart& one : moved) {
    const std::string path = data.Path(one);
    struct statx about{};
    if (statx(AT_FDCWD, path.c_str(), AT_SYMLINK_NOFOLLOW, 0, &about) == 0 &&
        (about.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0) {
      return InvalidOperation(fmt::format(
          "{} is a mount point, which a restore cannot replace. Restore into a new data directory",
          path));
    }
  }
  return {};
}

Status CopyBackup(const DataDirectory& from, const DataDirectory& staged, int64_t now_seconds,
                  const StopToken& stop, const std::function<bool()>& may_complete) {
  KDB_RETURN_IF_ERROR(MakeDirectory(staged.root()));
  KDB_RETURN_IF_ERROR(WriteSmallFile(BegunMark(staged), ""));
  const CopyRules rules = DatabaseFiles(&stop);
  for (const DataPart& one : {part::kStore, part::kFormat}) {
    KDB_RETURN_IF_ERROR(CopyTree(from.Path(one), staged.Path(one), rules));
  }
  KDB_RETURN_IF_ERROR(MakeDirectory(staged.Path(part::kLocalStorage)));
  KDB_RETURN_IF_ERROR(MakeDirectory(staged.Path(part::kRestoredFiles)));
  KDB_ASSIGN_OR_RETURN(const auto storages, ListDirectory(from.Path(part::kLocalStorage)));
  for (const fs::path& of_storage : storages) {
    const std::string id = of_storage.filename();
    const std::string to = id == catalog::kLocalStorage ? staged.Path(part::kLocalStorage)
                                                        : staged.Path(part::kRestoredFiles, id);
    KDB_RETURN_IF_ERROR(CopyTree(of_storage, to, rules));
  }
  KDB_RETURN_IF_ERROR(
      WriteSmallFile(staged.Path(part::kFirstSegment), fmt::format("{}\n", now_seconds)));
  KDB_RETURN_IF_ERROR(SyncFileSystem(staged.root()));
  if (!may_complete()) return InvalidOperation("the restore was cancelled");
  KDB_RETURN_IF_ERROR(WriteSmallFile(staged.CompleteMark(), ""));
  return SyncFileSystem(staged.root());
}

}  // namespace

Status CheckBackup(const std::string& directory) {
  std::error_code error;
  KDB_ASSIGN_OR_RETURN(const bool exists, FileExists(directory));
  if (!exists) return NotFound(fmt::format("Backup directory '{}' not found", directory));
  if (!fs::is_directory(directory, error)) {
    return InvalidOperation(fmt::format(
        "'{}' is not a directory. RESTORE DATABASE expects a backup directory, not a file.",
        directory));
  }
  return ReadMark(directory).status();
}

Status StageBackup(const std::string& directory, const DataDirectory& data, int64_t now_seconds,
                   const StopToken& stop, const std::function<bool()>& may_complete) {
  KDB_RETURN_IF_ERROR(CheckNoMountPoint(data));
  KDB_RETURN_IF_ERROR(CheckIsOutside(data, directory));
  KDB_ASSIGN_OR_RETURN(const DirectoryLock lock, LockDirectoryToRead(directory));
  KDB_ASSIGN_OR_RETURN(const fs::path copy, CheckedCopy(directory, stop));
  KDB_RETURN_IF_ERROR(storage::ReadFormat(DataDirectory(copy)).status());
  const DataDirectory staged = Staged(data);
  KDB_RETURN_IF_ERROR(ClearPlace(staged));
  const Status copied = CopyBackup(DataDirectory(copy), staged, now_seconds, stop, may_complete);
  // The next start must not adopt it, and the disk may be full.
  if (!copied.ok()) (void)RemoveStaged(staged);
  return copied;
}

Result<bool> IsRestoreStaged(const DataDirectory& data) {
  return FileExists(Staged(data).CompleteMark());
}

Status RemovePartialRestore(const DataDirectory& data) {
  KDB_ASSIGN_OR_RETURN(const bool begun, FileExists(BegunMark(Staged(data))));
  return begun ? RemoveStaged(Staged(data)) : Status();
}

Status AdoptRestored(const DataDirectory& data) {
  const std::string before_name = "before-restore";
  const fs::path root = data.root();
  const DataDirectory staged = Staged(data), before(root / before_name);
  std::error_code error;
  // FORMAT is the first part to go, so it tells whether an earlier call has begun.
  static_assert(part::kAll[0] == part::kFormat);
  KDB_ASSIGN_OR_RETURN(const bool begins, FileExists(staged.Path(part::kFormat)));
  KDB_ASSIGN_OR_RETURN(const bool has_data, FileExists(data.Path(part::kFormat)));
  KDB_ASSIGN_OR_RETURN(const bool has_store, FileExists(staged.Path(part::kStore, "CURRENT")));
  if (begins && !has_store) {
    return InvalidOperation(
        fmt::format("the staged restore is incomplete; delete {} to go on with the present data",
                    staged.root()));
  }
  if (const Status known = begins ? storage::ReadFormat(staged).status() : Status(); !known.ok()) {
    return known.Prefixed(
        fmt::format("the staged restore is refused; delete {} to go on with the present data: ",
                    staged.root()));
  }
  if (begins && has_data) {
    // It may hold the only copy of what was written before an earlier restore.
    fs::remove(before.root(), error);  // only if it is empty
    KDB_RETURN_IF_ERROR(MoveIfThere(before.root(), root / FreeName(root, before_name)));
  }
  KDB_RETURN_IF_ERROR(MakeDirectory(before.root()));
  // The exports belong to accounts that the backup may not have.
  if (begins)
    KDB_RETURN_IF_ERROR(MoveIfThere(data.Path(part::kExports), before.Path(part::kExports)));
  for (const DataPart& one : part::AllWith(&DataPart::restored)) {
    KDB_ASSIGN_OR_RETURN(const bool left, FileExists(staged.Path(one)));
    if (!left) continue;
    KDB_RETURN_IF_ERROR(MoveIfThere(data.Path(one), before.Path(one)));
    KDB_RETURN_IF_ERROR(MoveIfThere(staged.Path(one), data.Path(one)));
  }
  fs::remove_all(data.Path(part::kCache), error);  // of files that had these names elsewhere
  return SyncFileSystem(root);
}

Status FinishRestore(const DataDirectory& data) {
  KDB_RETURN_IF_ERROR(RemoveStaged(Staged(data)));
  return SyncFileSystem(data.root());
}

Result<std::string> KeepData(const DataDirectory& data, const std::string& name) {
  const fs::path root = data.root();
  // The copy gets its final name only when it is complete.
  const DataDirectory fresh(root / (name + ".new"));
  std::error_code error;
  fs::remove_all(fresh.root(), error);
  const auto copy = [&]() -> Status {
    for (const DataPart& one : part::AllWith(&DataPart::restored)) {
      KDB_ASSIGN_OR_RETURN(const bool has_part, FileExists(data.Path(one)));
      if (!has_part) continue;
      KDB_RETURN_IF_ERROR(CopyTree(data.Path(one), fresh.Path(one), DatabaseFiles(nullptr)));
    }
    return SyncFileSystem(fresh.root());
  };
  if (Status copied = copy(); !copied.ok()) {
    fs::remove_all(fresh.root(), error);  // the disk may be full
    return copied;
  }
  // Never overwrite an earlier copy: it may be the only one left of that state.
  const std::string kept = FreeName(root, name);
  fs::rename(fresh.root(), root / kept, error);
  if (error) return FileError("keep", root / kept, error);
  KDB_RETURN_IF_ERROR(SyncFileSystem(root));
  return kept;
}

Result<uint64_t> FirstSegmentNumber(const DataDirectory& data) {
  KDB_ASSIGN_OR_RETURN(const auto line, ReadFirstLine(data.Path(part::kFirstSegment)));
  if (!line) return uint64_t{0};
  if (const std::optional<uint64_t> number = ParseWhole<uint64_t>(*line)) return *number;
  return Corruption(fmt::format("{} is damaged. Write the output of `date +%s` into it",
                                data.Path(part::kFirstSegment)));
}

}  // namespace kalamdb::backup
