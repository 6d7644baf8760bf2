#include "cold/backup.h"

#include <fmt/format.h>

#include <charconv>
#include <filesystem>
#include <fstream>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "cold/checksum.h"
#include "cold/files.h"
#include "cold/segment.h"
#include "cold/upload_record.h"

namespace kalamdb::cold {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view kTitle = "kalamdb-backup 1";
constexpr const char* kMark = "BACKUP";
constexpr const char* kComplete = "COMPLETE";
constexpr std::string_view kCopyPrefix = "copy-";
// The lowest number for new segments: lower ones may belong to files that the backup does not know.
constexpr const char* kNumberFile = "FIRST_SEGMENT";
// What a data directory consists of; tmp/ and the like are made anew.
constexpr const char* kParts[] = {"FORMAT", "rocksdb", "storage", "restored", kNumberFile};

// Immutable files take no extra space when source and copy are on the same file system.
bool NeverChanges(const fs::path& file) {
  return file.extension() == ".sst" || file.extension() == ".parquet" ||
         IsFileFolderName(file.parent_path().filename().string());
}

Status CopyFile(const fs::path& from, const fs::path& to) {
  std::error_code error;
  fs::create_directories(to.parent_path(), error);
  if (error) return FileError("create", to.parent_path(), error);
  if (NeverChanges(from)) {
    fs::create_hard_link(from, to, error);
    if (!error) return {};
  }
  fs::copy_file(from, to, fs::copy_options::overwrite_existing, error);
  if (!error) return {};
  std::error_code unknown;
  if (fs::space(to.parent_path(), unknown).available < fs::file_size(from, unknown)) {
    error = std::make_error_code(std::errc::no_space_on_device);
  }
  return FileError("copy", from, error);
}

Status CopyTree(const fs::path& from, const fs::path& to, const StopToken& stop) {
  std::error_code error;
  fs::create_directories(to, error);
  if (error) return FileError("create", to, error);
  // Somebody may have moved a part to another disk.
  constexpr auto kOptions = fs::directory_options::follow_directory_symlink;
  for (fs::recursive_directory_iterator it(from, kOptions, error), end; !error && it != end;
       it.increment(error)) {
    KDB_RETURN_IF_ERROR(stop.Check());
    if (it->is_directory()) continue;
    KDB_RETURN_IF_ERROR(CopyFile(it->path(), to / fs::relative(it->path(), from)));
  }
  return error ? FileError("read", from, error) : Status();
}

// The copy that is complete, below `directory`; kInvalidOperation: there is none.
Result<std::string> CompleteCopy(const fs::path& directory) {
  std::ifstream mark(directory / kMark);
  std::string title, copy;
  std::getline(mark, title);
  std::getline(mark, copy);
  if (title == kTitle && copy.starts_with(kCopyPrefix) && copy.find('/') == std::string::npos) {
    return copy;
  }
  return InvalidOperation(fmt::format("'{}' holds no complete backup", directory.string()));
}

uint64_t NumberOf(std::string_view copy) {
  uint64_t number = 0;
  copy.remove_prefix(std::min(copy.size(), kCopyPrefix.size()));
  std::from_chars(copy.data(), copy.data() + copy.size(), number);
  return number;
}

class Backup {
 public:
  Backup(const BackupSource& source, fs::path directory, const StopToken& stop)
      : source_(source), directory_(std::move(directory)), stop_(stop) {}

  Result<uint64_t> Write() {
    std::error_code error;
    fs::create_directories(directory_, error);
    if (error) return FileError("create", directory_, error);
    KDB_RETURN_IF_ERROR(CheckDirectory());
    const Result<std::string> former = CompleteCopy(directory_);
    if (former.ok()) former_ = directory_ / *former;
    const std::string name =
        fmt::format("{}{}", kCopyPrefix, former.ok() ? NumberOf(*former) + 1 : 1);
    copy_ = directory_ / name;
    fs::remove_all(copy_, error);  // of a try that was cut off
    fs::create_directories(copy_ / "storage", error);
    if (error) return FileError("create", copy_, error);
    // Files of tables that are dropped meanwhile stay for as long as somebody reads them.
    const storage::SnapshotPtr reader = source_.store->GetSnapshot();
    KDB_RETURN_IF_ERROR(source_.store->Checkpoint((copy_ / "rocksdb").string()));
    KDB_RETURN_IF_ERROR(CopySegments(reader.get()));
    KDB_RETURN_IF_ERROR(CopyUploads());
    KDB_RETURN_IF_ERROR(CopyFile(fs::path(source_.data_path) / "FORMAT", copy_ / "FORMAT"));
    KDB_RETURN_IF_ERROR(SyncFileSystem(directory_));
    KDB_RETURN_IF_ERROR(Mark(name));
    return DropOthers(name);
  }

 private:
  // Nothing of others is in it.
  [[nodiscard]] Status CheckDirectory() const {
    std::error_code error;
    for (const auto& entry : fs::directory_iterator(directory_, error)) {
      const std::string name = entry.path().filename();
      if (!name.starts_with(kCopyPrefix) && !name.starts_with(kMark)) {
        return InvalidOperation(fmt::format(
            "'{}' holds other files; a backup needs a directory of its own", directory_.string()));
      }
    }
    return error ? FileError("read", directory_, error) : Status();
  }

  // Path and size are not enough: the former copy may be of another data directory, or damaged.
  [[nodiscard]] bool FormerHas(const fs::path& name, const Segment& segment) const {
    std::error_code missing;
    if (former_.empty() || fs::file_size(former_ / name, missing) != segment.bytes) return false;
    const Result<uint32_t> checksum = ChecksumOf((former_ / name).string());
    return checksum.ok() && *checksum == segment.checksum;
  }

  Status CopySegments(const storage::Snapshot* snapshot) const {
    return ForEachSegment(
        *source_.store, snapshot, "",
        [&](std::string_view scope, const Segment& segment) -> Result<bool> {
          KDB_RETURN_IF_ERROR(stop_.Check());
          const fs::path name = fs::path("storage") / segment.storage_id / segment.path;
          if (FormerHas(name, segment)) {
            KDB_RETURN_IF_ERROR(CopyFile(former_ / name, copy_ / name));
            return true;
          }
          const Result<LocalFile> from = source_.storages->Fetch(segment, &stop_);
          if (!from.ok()) {
            // Files of a table that was dropped before are on their way out.
            const auto table = source_.catalog->FindTableById(LoadBigEndian32(scope.data()));
            if (table.code() == ErrorCode::kTableNotFound) return true;
            return from.status();
          }
          KDB_ASSIGN_OR_RETURN(const uint32_t checksum, ChecksumOf(**from));
          if (checksum != segment.checksum) return Storages::Damaged(segment);
          KDB_RETURN_IF_ERROR(CopyFile(**from, copy_ / name));
          return true;
        });
  }

  // Uploads go on meanwhile, so they are listed after the checkpoint. Those that it names are all
  // there: none is deleted while an older snapshot is read.
  Status CopyUploads() const {
    const storage::SnapshotPtr now = source_.store->GetSnapshot();
    return ForEachUpload(*source_.store, now.get(), "", [&](const Upload& upload) -> Status {
      KDB_RETURN_IF_ERROR(stop_.Check());
      const fs::path name = fs::path("storage") / upload.storage_id / upload.path;
      const fs::path to = copy_ / name;
      std::error_code missing;
      if (!former_.empty() && CheckUploadFile(upload, (former_ / name).string()).ok()) {
        return CopyFile(former_ / name, to);
      }
      const Result<std::string> from =
          source_.storages->Locate(upload.storage_id, upload.path, upload.size, to, &stop_);
      Status copied = from.ok() ? CheckUploadFile(upload, *from) : from.status();
      if (copied.ok() && *from != to.string()) copied = CopyFile(*from, to);
      if (copied.ok()) return {};
      // The file may not be stored yet, or may be deleted already.
      fs::remove(to, missing);
      KDB_ASSIGN_OR_RETURN(const bool in_use,
                           IsInUse(*source_.store, now.get(), source_.catalog, upload));
      return in_use ? copied : Status();
    });
  }

  // From here on this is the backup.
  Status Mark(const std::string& copy) const {
    const fs::path fresh = directory_ / "BACKUP.new";
    std::ofstream file(fresh, std::ios::trunc);
    file << kTitle << '\n' << copy << '\n';
    file.close();
    if (!file) return StorageError(fmt::format("cannot write {}", fresh.string()));
    KDB_RETURN_IF_ERROR(SyncFileSystem(directory_));
    std::error_code error;
    fs::rename(fresh, directory_ / kMark, error);
    if (error) return FileError("rename", fresh, error);
    return SyncFileSystem(directory_);
  }

  // The size of what is left.
  Result<uint64_t> DropOthers(const std::string& copy) const {
    std::error_code error;
    std::vector<fs::path> others;
    for (const auto& entry : fs::directory_iterator(directory_, error)) {
      const std::string name = entry.path().filename();
      if (name.starts_with(kCopyPrefix) && name != copy) others.push_back(entry.path());
    }
    for (const fs::path& other : others) fs::remove_all(other, error);
    uint64_t bytes = 0;
    for (const auto& entry : fs::recursive_directory_iterator(copy_, error)) {
      if (entry.is_regular_file()) bytes += entry.file_size(error);
    }
    return bytes;
  }

  const BackupSource& source_;
  const fs::path directory_;
  const StopToken& stop_;
  fs::path copy_, former_;  // `former_` is empty when there is none
};

}  // namespace

Result<uint64_t> WriteBackup(const BackupSource& source, const std::string& directory,
                             const StopToken& stop) {
  return Backup(source, directory, stop).Write();
}

Status CheckBackup(const std::string& directory) {
  std::error_code error;
  if (!fs::exists(directory, error)) {
    return NotFound(fmt::format("Backup directory '{}' not found", directory));
  }
  if (!fs::is_directory(directory, error)) {
    return InvalidOperation(fmt::format(
        "'{}' is not a directory. RESTORE DATABASE expects a backup directory, not a file.",
        directory));
  }
  return CompleteCopy(directory).status();
}

Status StageBackup(const std::string& directory, const std::string& data_path, int64_t now_seconds,
                   const StopToken& stop) {
  KDB_ASSIGN_OR_RETURN(const std::string copy, CompleteCopy(directory));
  const fs::path from = fs::path(directory) / copy;
  const fs::path staged = fs::path(data_path) / "restore";
  std::error_code error;
  // Delete the completion marker first, so that a partly deleted copy does not look complete.
  fs::remove(staged / kComplete, error);
  if (!error && fs::exists(staged)) KDB_RETURN_IF_ERROR(SyncFileSystem(staged));
  if (!error) fs::remove_all(staged, error);
  if (error) return FileError("delete", staged, error);
  KDB_RETURN_IF_ERROR(CopyTree(from / "rocksdb", staged / "rocksdb", stop));
  KDB_RETURN_IF_ERROR(MakeDirectory(staged / "storage"));
  KDB_RETURN_IF_ERROR(MakeDirectory(staged / "restored"));
  for (const auto& of_storage : fs::directory_iterator(from / "storage", error)) {
    const fs::path id = of_storage.path().filename();
    const fs::path to =
        id == catalog::kLocalStorage ? staged / "storage" : staged / "restored" / id;
    KDB_RETURN_IF_ERROR(CopyTree(of_storage.path(), to, stop));
  }
  if (error) return FileError("read", from / "storage", error);
  std::ofstream number(staged / kNumberFile);
  number << now_seconds << '\n';
  number.close();
  if (!number) return StorageError(fmt::format("cannot write to {}", staged.string()));
  KDB_RETURN_IF_ERROR(CopyFile(from / "FORMAT", staged / "FORMAT"));
  KDB_RETURN_IF_ERROR(SyncFileSystem(staged));
  std::ofstream complete(staged / kComplete);
  complete.close();
  if (!complete) return StorageError(fmt::format("cannot write to {}", staged.string()));
  return SyncFileSystem(staged);
}

bool IsRestoreStaged(const std::string& data_path) {
  std::error_code error;
  return fs::exists(fs::path(data_path) / "restore" / kComplete, error);
}

Result<bool> AdoptRestored(const std::string& data_path) {
  const fs::path data = data_path;
  const fs::path staged = data / "restore";
  const fs::path before = data / "before-restore";
  std::error_code error;
  if (!IsRestoreStaged(data_path)) return false;
  const auto move = [&](const fs::path& from, const fs::path& to) -> Status {
    if (!fs::exists(from, error)) return {};
    fs::rename(from, to, error);
    return error ? FileError("move", from, error) : Status();
  };
  // The first part to go tells whether an earlier call has begun.
  if (fs::exists(staged / kParts[0], error) && fs::exists(data / kParts[0], error)) {
    fs::remove_all(before, error);
    if (error) return FileError("delete", before, error);
  }
  fs::create_directories(before, error);
  if (error) return FileError("create", before, error);
  for (const char* part : kParts) {
    if (!fs::exists(staged / part, error)) continue;
    KDB_RETURN_IF_ERROR(move(data / part, before / part));
    KDB_RETURN_IF_ERROR(move(staged / part, data / part));
  }
  fs::remove_all(data / "cache", error);  // of files that had these names elsewhere
  KDB_RETURN_IF_ERROR(SyncFileSystem(data));
  fs::remove_all(staged, error);
  return error ? Result<bool>(FileError("delete", staged, error)) : Result<bool>(true);
}

Result<std::string> KeepData(const std::string& data_path, const std::string& name) {
  const fs::path data = data_path;
  // The copy gets its final name only when it is complete.
  const fs::path fresh = data / (name + ".new");
  std::error_code error;
  fs::remove_all(fresh, error);
  const auto copy = [&]() -> Status {
    for (const char* part : kParts) {
      if (!fs::exists(data / part, error)) continue;
      KDB_RETURN_IF_ERROR(fs::is_directory(data / part, error)
                              ? CopyTree(data / part, fresh / part, StopToken())
                              : CopyFile(data / part, fresh / part));
    }
    return SyncFileSystem(fresh);
  };
  if (Status copied = copy(); !copied.ok()) {
    fs::remove_all(fresh, error);  // the disk may be full of it
    return copied;
  }
  // Never overwrite an earlier copy: it may be the only one left of that state.
  std::string kept = name;
  for (int i = 2; fs::exists(data / kept, error); ++i) kept = fmt::format("{}-{}", name, i);
  fs::rename(fresh, data / kept, error);
  if (error) return FileError("keep", data / kept, error);
  KDB_RETURN_IF_ERROR(SyncFileSystem(data));
  return kept;
}

uint64_t FirstSegmentNumber(const std::string& data_path) {
  uint64_t number = 0;
  std::ifstream(fs::path(data_path) / kNumberFile) >> number;
  return number;
}

}  // namespace kalamdb::cold
