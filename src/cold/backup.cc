#include "cold/backup.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>

#include <charconv>
#include <filesystem>
#include <fstream>
#include <iomanip>
#include <map>
#include <optional>
#include <sstream>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/secret_file.h"
#include "cold/checksum.h"
#include "cold/files.h"
#include "cold/segment.h"
#include "cold/upload_record.h"
#include "storage/data_directory.h"
#include "storage/table_file.h"

namespace kalamdb::cold {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view kTitle = "kalamdb-backup 1";
constexpr std::string_view kChecksums = "checksums";
constexpr const char* kMark = "BACKUP";
constexpr const char* kFreshMark = "BACKUP.new";
constexpr const char* kComplete = "COMPLETE";
constexpr std::string_view kCopyPrefix = "copy-";
// The lowest number for new segments: lower ones may belong to files that the backup does not know.
constexpr const char* kNumberFile = "FIRST_SEGMENT";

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
    KDB_RETURN_IF_ERROR(CopyFile(it->path(), to / it->path().lexically_relative(from)));
  }
  return error ? FileError("read", from, error) : Status();
}

// None: it is not the name of a copy.
std::optional<uint64_t> NumberOfCopy(std::string_view name) {
  if (!name.starts_with(kCopyPrefix)) return std::nullopt;
  uint64_t number = 0;
  const char* const end = name.data() + name.size();
  const auto read = std::from_chars(name.data() + kCopyPrefix.size(), end, number);
  return read.ec == std::errc() && read.ptr == end ? std::optional(number) : std::nullopt;
}

// The first lines of the file BACKUP.
struct BackupMark {
  std::string copy;
  std::string server;  // empty in older backups, which list no files either
};

// Leaves `file` at the list of files. kInvalidOperation: no backup was completed there.
Result<BackupMark> ReadMark(const fs::path& directory, std::ifstream* file) {
  file->open(directory / kMark);
  std::string title;
  BackupMark mark;
  std::getline(*file, title);
  std::getline(*file, mark.copy);
  std::getline(*file, mark.server);
  if (title == kTitle && NumberOfCopy(mark.copy)) return mark;
  return InvalidOperation(fmt::format("'{}' holds no complete backup", directory.string()));
}
Result<BackupMark> ReadMark(const fs::path& directory) {
  std::ifstream file;
  return ReadMark(directory, &file);
}

// A file of a backup, as BACKUP lists it.
struct ListedFile {
  uint64_t bytes = 0;
  std::optional<uint32_t> checksum;  // none in older backups
};

// By name. None: the list is damaged or cut short.
std::optional<std::map<std::string, ListedFile>> ReadFileList(std::istream& list) {
  std::map<std::string, ListedFile> files;
  bool checksums = false;
  for (std::string word, name; list >> word;) {
    if (word == kChecksums) {
      checksums = true;
      continue;
    }
    uint64_t number = 0;
    const char* const end = word.data() + word.size();
    if (std::from_chars(word.data(), end, number).ptr != end || !(list >> std::quoted(name))) {
      return std::nullopt;
    }
    if (checksums) {
      files[name].checksum = static_cast<uint32_t>(number);
    } else {
      files[name].bytes = number;
    }
  }
  const auto lacks_checksum = [](const auto& file) { return !file.second.checksum; };
  if (checksums && std::ranges::any_of(files, lacks_checksum)) return std::nullopt;
  return files;
}

// The directory of the copy, once all its files are found unchanged.
Result<fs::path> CheckedCopy(const fs::path& directory, const StopToken& stop) {
  std::ifstream list;
  KDB_ASSIGN_OR_RETURN(const BackupMark mark, ReadMark(directory, &list));
  const fs::path copy = directory / mark.copy;
  const auto damaged = [](const fs::path& path) {
    return InvalidOperation(
        fmt::format("the backup is damaged: '{}' is missing or has changed", path.string()));
  };
  std::error_code error;
  if (!fs::exists(copy / "rocksdb/CURRENT", error)) return damaged(copy / "rocksdb/CURRENT");
  const auto files = ReadFileList(list);
  if (!files) return damaged(directory / kMark);
  for (const auto& [name, listed] : *files) {
    KDB_RETURN_IF_ERROR(stop.Check());
    if (fs::file_size(copy / name, error) != listed.bytes) return damaged(copy / name);
    if (!listed.checksum) continue;
    KDB_ASSIGN_OR_RETURN(const uint32_t found, ChecksumOf(copy / name));
    if (found != *listed.checksum) return damaged(copy / name);
  }
  return copy;
}

// `name`, with a number where that is taken.
std::string FreeName(const fs::path& directory, const std::string& name) {
  std::string free = name;
  std::error_code error;
  for (int i = 2; fs::exists(directory / free, error); ++i) free = fmt::format("{}-{}", name, i);
  return free;
}

class Backup {
 public:
  Backup(const BackupSource& source, fs::path directory, const StopToken& stop)
      : source_(source), directory_(std::move(directory)), stop_(stop) {}

  Result<uint64_t> Write() {
    KDB_RETURN_IF_ERROR(CheckPlace());
    KDB_RETURN_IF_ERROR(MakeDirectory(directory_));
    KDB_ASSIGN_OR_RETURN(const std::vector<uint64_t> copies, ListCopies());
    KDB_ASSIGN_OR_RETURN(const std::string owner, ReadOrCreateSecret(source_.data_path + "/OWNER"));
    const std::string server = HexEncode(AsBytes(Sha256(owner)));
    const Result<BackupMark> former = ReadMark(directory_);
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
    if (!copies.empty() && std::ranges::max(copies) > last + 1) return HoldsOtherFiles();
    copy_ = CopyAt(last + 1);
    std::error_code error;
    fs::remove_all(copy_, error);  // of a try that was cut off
    if (const Status copied = Copy(); !copied.ok()) {
      fs::remove_all(copy_, error);
      return copied;
    }
    KDB_ASSIGN_OR_RETURN(const uint64_t bytes, Mark(server));
    for (const uint64_t number : copies) {
      if (CopyAt(number) != copy_) fs::remove_all(CopyAt(number), error);
    }
    return bytes;
  }

 private:
  [[nodiscard]] fs::path CopyAt(uint64_t number) const {
    return directory_ / fmt::format("{}{}", kCopyPrefix, number);
  }

  [[nodiscard]] Status HoldsOtherFiles() const {
    return InvalidOperation(fmt::format(
        "'{}' holds other files; a backup needs a directory of its own", directory_.string()));
  }

  // The server empties or replaces its own directories.
  [[nodiscard]] Status CheckPlace() const {
    std::error_code error;
    const fs::path below =
        fs::relative(fs::absolute(directory_), fs::absolute(source_.data_path), error);
    if (below.empty() || std::ranges::count(storage::kDataEntries, below.begin()->native(),
                                            &storage::DataEntry::name) == 0) {
      return {};
    }
    return InvalidOperation(
        fmt::format("'{}' is in a directory that the server itself changes", directory_.string()));
  }

  // The numbers of the copies. An error if the directory holds anything else.
  [[nodiscard]] Result<std::vector<uint64_t>> ListCopies() const {
    std::vector<uint64_t> numbers;
    std::error_code error;
    for (const auto& entry : fs::directory_iterator(directory_, error)) {
      const std::string name = entry.path().filename();
      if (const std::optional<uint64_t> number = NumberOfCopy(name)) {
        numbers.push_back(*number);
      } else if (name != kMark && name != kFreshMark) {
        return HoldsOtherFiles();
      }
    }
    if (error) return FileError("read", directory_, error);
    return numbers;
  }

  Status Copy() const {
    KDB_RETURN_IF_ERROR(MakeDirectory(copy_ / "storage"));
    // Files of tables that are dropped meanwhile stay for as long as somebody reads them.
    const storage::SnapshotPtr reader = source_.store->GetSnapshot();
    KDB_RETURN_IF_ERROR(source_.store->Checkpoint((copy_ / "rocksdb").string()));
    KDB_RETURN_IF_ERROR(VerifyCheckpoint());
    KDB_RETURN_IF_ERROR(CopySegments(reader.get()));
    KDB_RETURN_IF_ERROR(CopyUploads());
    KDB_RETURN_IF_ERROR(CopyFile(fs::path(source_.data_path) / "FORMAT", copy_ / "FORMAT"));
    return SyncFileSystem(directory_);
  }

  // A damaged copy must not take the place of a good one.
  Status VerifyCheckpoint() const {
    std::error_code error;
    for (const auto& entry : fs::directory_iterator(copy_ / "rocksdb", error)) {
      KDB_RETURN_IF_ERROR(stop_.Check());
      if (entry.path().extension() != ".sst") continue;
      KDB_RETURN_IF_ERROR(storage::VerifyTableFile(entry.path()));
    }
    return error ? FileError("read", copy_, error) : Status();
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

  // From here on this copy is the backup. Returns its size.
  Result<uint64_t> Mark(std::string_view server) const {
    const fs::path fresh = directory_ / kFreshMark;
    std::ofstream file(fresh, std::ios::trunc);
    file << kTitle << '\n' << copy_.filename().string() << '\n' << server << '\n';
    std::ostringstream checksums;  // a list of its own, at which earlier versions stop reading
    uint64_t bytes = 0;
    std::error_code error;
    for (fs::recursive_directory_iterator it(copy_, error), end; !error && it != end;
         it.increment(error)) {
      if (!it->is_regular_file(error)) continue;
      const uint64_t size = it->file_size(error);
      if (error) break;
      bytes += size;
      KDB_RETURN_IF_ERROR(stop_.Check());
      KDB_ASSIGN_OR_RETURN(const uint32_t checksum, ChecksumOf(it->path()));
      const std::string name = it->path().lexically_relative(copy_);
      file << size << ' ' << std::quoted(name) << '\n';
      checksums << checksum << ' ' << std::quoted(name) << '\n';
    }
    if (error) return FileError("read", copy_, error);
    file << kChecksums << '\n' << checksums.view();
    file.close();
    if (!file) return StorageError(fmt::format("cannot write {}", fresh.string()));
    KDB_RETURN_IF_ERROR(SyncFileSystem(directory_));
    fs::rename(fresh, directory_ / kMark, error);
    if (error) return FileError("rename", fresh, error);
    KDB_RETURN_IF_ERROR(SyncFileSystem(directory_));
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
  return ReadMark(directory).status();
}

Status StageBackup(const std::string& directory, const std::string& data_path, int64_t now_seconds,
                   const StopToken& stop) {
  // The next start would fail halfway, because a mount point cannot be renamed.
  std::vector<std::string_view> moved = storage::DataEntriesWith(&storage::DataEntry::restored);
  moved.emplace_back("exports");
  for (const std::string_view part : moved) {
    const fs::path path = fs::path(data_path) / part;
    struct statx about {};
    if (statx(AT_FDCWD, path.c_str(), AT_SYMLINK_NOFOLLOW, 0, &about) == 0 &&
        (about.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0) {
      return InvalidOperation(fmt::format(
          "{} is a mount point, which a restore cannot replace. Restore into a new data directory",
          path.string()));
    }
  }
  KDB_ASSIGN_OR_RETURN(const fs::path from, CheckedCopy(directory, stop));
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
    KDB_ASSIGN_OR_RETURN(const bool exists, FileExists(from));
    if (!exists) return {};
    fs::rename(from, to, error);
    return error ? FileError("move", from, error) : Status();
  };
  const std::vector<std::string_view> parts =
      storage::DataEntriesWith(&storage::DataEntry::restored);
  // The first part to go tells whether an earlier call has begun.
  if (fs::exists(staged / parts[0], error) && fs::exists(data / parts[0], error)) {
    // It may hold the only copy of what was written before an earlier restore.
    fs::remove(before, error);  // only if it is empty
    KDB_RETURN_IF_ERROR(move(before, data / FreeName(data, before.filename())));
  }
  fs::create_directories(before, error);
  if (error) return FileError("create", before, error);
  // The exports belong to accounts that the backup may not have.
  if (fs::exists(staged / parts[0], error)) {
    KDB_RETURN_IF_ERROR(move(data / "exports", before / "exports"));
  }
  for (const std::string_view part : parts) {
    KDB_ASSIGN_OR_RETURN(const bool left, FileExists(staged / part));
    if (!left) continue;
    KDB_RETURN_IF_ERROR(move(data / part, before / part));
    KDB_RETURN_IF_ERROR(move(staged / part, data / part));
  }
  fs::remove_all(data / "cache", error);  // of files that had these names elsewhere
  KDB_RETURN_IF_ERROR(SyncFileSystem(data));
  return true;
}

Status FinishRestore(const std::string& data_path) {
  const fs::path staged = fs::path(data_path) / "restore";
  std::error_code error;
  fs::remove_all(staged, error);
  return error ? FileError("delete", staged, error) : SyncFileSystem(data_path);
}

Result<std::string> KeepData(const std::string& data_path, const std::string& name) {
  const fs::path data = data_path;
  // The copy gets its final name only when it is complete.
  const fs::path fresh = data / (name + ".new");
  std::error_code error;
  fs::remove_all(fresh, error);
  const auto copy = [&]() -> Status {
    for (const std::string_view part : storage::DataEntriesWith(&storage::DataEntry::restored)) {
      KDB_ASSIGN_OR_RETURN(const bool has_part, FileExists(data / part));
      if (!has_part) continue;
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
  const std::string kept = FreeName(data, name);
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
