#include "backup/backup_format.h"

#include <fmt/format.h>
#include <sys/file.h>

#include <algorithm>
#include <fstream>
#include <iomanip>
#include <map>

#include "base/durable_file.h"
#include "base/local_files.h"
#include "base/whole_number.h"
#include "storage/data_directory.h"
#include "types/file_ref.h"

namespace kalamdb::backup {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view kTitle = "kalamdb-backup 1";
constexpr std::string_view kChecksums = "checksums";
constexpr const char* kMark = "BACKUP";
constexpr const char* kFreshMark = "BACKUP.new";
constexpr const char* kLock = "BACKUP.lock";
constexpr std::string_view kCopyPrefix = "copy-";

bool NeverChanges(const fs::path& file) {
  return file.extension() == ".sst" || file.extension() == ".parquet" ||
         IsFileFolderName(file.parent_path().filename().string());
}

// Leaves `file` at the list of files. kInvalidOperation: no backup was completed there.
Result<BackupMark> OpenMark(const fs::path& directory, std::ifstream* file) {
  file->open(directory / kMark);
  const bool unreadable = !file->is_open() && errno != ENOENT && errno != ENOTDIR;
  std::string title;
  BackupMark mark;
  std::getline(*file, title);
  std::getline(*file, mark.copy);
  std::getline(*file, mark.server);
  if (unreadable || file->bad()) return ErrnoError("read", directory / kMark);
  if (title == kTitle && NumberOfCopy(mark.copy)) return mark;
  return InvalidOperation(fmt::format("'{}' holds no complete backup", directory.string()));
}

Result<DirectoryLock> Lock(DirectoryLock file, int how, const fs::path& directory) {
  // Some file systems have no locks, which is no error.
  if (::flock(fileno(file.get()), how | LOCK_NB) == 0 || errno != EWOULDBLOCK) return file;
  return InvalidOperation(
      fmt::format("another server is writing or restoring the backup in '{}'", directory.string()));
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
    const std::optional<uint64_t> number = ParseWhole<uint64_t>(word);
    if (!number || !(list >> std::quoted(name))) return std::nullopt;
    if (checksums) {
      files[name].checksum = static_cast<uint32_t>(*number);
    } else {
      files[name].bytes = *number;
    }
  }
  const auto lacks_checksum = [](const auto& file) { return !file.second.checksum; };
  if (checksums && std::ranges::any_of(files, lacks_checksum)) return std::nullopt;
  return files;
}

}  // namespace

std::string NameOfCopy(uint64_t number) { return fmt::format("{}{}", kCopyPrefix, number); }

std::optional<uint64_t> NumberOfCopy(std::string_view name) {
  if (!name.starts_with(kCopyPrefix)) return std::nullopt;
  return ParseWhole<uint64_t>(name.substr(kCopyPrefix.size()));
}

bool IsMarkName(std::string_view name) {
  return name == kMark || name == kFreshMark || name == kLock;
}

Result<DirectoryLock> LockDirectory(const fs::path& directory) {
  DirectoryLock lock(std::fopen((directory / kLock).c_str(), "ae"), std::fclose);
  if (lock == nullptr) return ErrnoError("write", directory / kLock);
  return Lock(std::move(lock), LOCK_EX, directory);
}

Result<DirectoryLock> LockDirectoryToRead(const fs::path& directory) {
  DirectoryLock lock(std::fopen((directory / kLock).c_str(), "re"), std::fclose);
  if (lock == nullptr) return lock;
  return Lock(std::move(lock), LOCK_SH, directory);
}

Status CheckIsOutside(const storage::DataDirectory& data, const fs::path& directory) {
  if (!data.InAnyPart(directory)) return {};
  return InvalidOperation(
      fmt::format("'{}' is in a directory that the server itself changes", directory.string()));
}

Status CheckIsNoBackup(const fs::path& directory) {
  std::error_code error;
  const fs::path real = fs::canonical(directory, error);
  // Copies of earlier versions have no file that says what they are.
  const bool is_copy =
      fs::exists(real / kPartOfBackup, error) ||
      (NumberOfCopy(real.filename().string()) && ReadMark(real.parent_path()).ok());
  if (!is_copy && !ReadMark(directory).ok()) return {};
  return InvalidOperation(fmt::format(
      "'{}' is a backup, not a data directory. Start the server on an empty directory, and run "
      "\\restore with the directory that holds the file BACKUP",
      directory.string()));
}

Result<BackupMark> ReadMark(const fs::path& directory) {
  std::ifstream file;
  return OpenMark(directory, &file);
}

Result<uint64_t> PrepareMark(const fs::path& directory, const BackupMark& mark,
                             const StopToken& stop) {
  const fs::path copy = directory / mark.copy;
  const fs::path fresh = directory / kFreshMark;
  std::ofstream file(fresh, std::ios::trunc);
  file << kTitle << '\n' << mark.copy << '\n' << mark.server << '\n';
  const auto list = [&](uint64_t number, const fs::path& path) {
    file << number << ' ' << std::quoted(path.lexically_relative(copy).string()) << '\n';
    return stop.Check();
  };
  uint64_t bytes = 0;
  KDB_RETURN_IF_ERROR(ForEachFileBelow(copy, [&](const fs::path& path) {
    std::error_code error;
    const uint64_t size = fs::file_size(path, error);
    bytes += size;
    return error ? FileError("read", path, error) : list(size, path);
  }));
  file << kChecksums << '\n';  // a list of its own, at which earlier versions stop reading
  KDB_RETURN_IF_ERROR(ForEachFileBelow(copy, [&](const fs::path& path) -> Status {
    KDB_ASSIGN_OR_RETURN(const uint32_t checksum, Crc32OfFile(path, 0, &stop));
    return list(checksum, path);
  }));
  file.close();
  if (!file) return StorageError(fmt::format("cannot write {}", fresh.string()));
  KDB_RETURN_IF_ERROR(SyncFileSystem(directory));
  return bytes;
}

void DiscardPreparedMark(const fs::path& directory) {
  std::error_code ignored;  // the next backup overwrites the file
  fs::remove(directory / kFreshMark, ignored);
}

Status PublishMark(const fs::path& directory) {
  std::error_code error;
  fs::rename(directory / kFreshMark, directory / kMark, error);
  return error ? FileError("rename", directory / kFreshMark, error) : SyncFileSystem(directory);
}

Result<fs::path> CheckedCopy(const fs::path& directory, const StopToken& stop) {
  std::ifstream list;
  KDB_ASSIGN_OR_RETURN(const BackupMark mark, OpenMark(directory, &list));
  const fs::path copy = directory / mark.copy;
  const auto damaged = [](const fs::path& path) {
    return InvalidOperation(
        fmt::format("the backup is damaged: '{}' is missing or has changed", path.string()));
  };
  std::error_code error;
  const std::string current = storage::DataDirectory(copy).Path(storage::part::kStore, "CURRENT");
  KDB_ASSIGN_OR_RETURN(const bool has_current, FileExists(current));
  if (!has_current) return damaged(current);
  const auto files = ReadFileList(list);
  if (!files) return damaged(directory / kMark);
  // Only the checksums show that a list is whole. A list without them is older, or was cut short.
  const bool has_checksums = !files->empty() && files->begin()->second.checksum;
  KDB_ASSIGN_OR_RETURN(const bool needs_checksums, FileExists(copy / kPartOfBackup));
  if (needs_checksums && !has_checksums) return damaged(directory / kMark);
  if (!mark.server.empty() && !has_checksums) {
    KDB_RETURN_IF_ERROR(ForEachFileBelow(copy, [&](const fs::path& path) {
      return files->contains(path.lexically_relative(copy)) ? Status() : damaged(directory / kMark);
    }));
  }
  for (const auto& [name, listed] : *files) {
    KDB_RETURN_IF_ERROR(stop.Check());
    if (fs::file_size(copy / name, error) != listed.bytes) return damaged(copy / name);
    if (!listed.checksum) continue;
    KDB_ASSIGN_OR_RETURN(const uint32_t found, Crc32OfFile(copy / name, 0, &stop));
    if (found != *listed.checksum) return damaged(copy / name);
  }
  return copy;
}

CopyRules DatabaseFiles(const StopToken* stop) {
  return {.never_changes = NeverChanges, .stop = stop};
}

}  // namespace kalamdb::backup
