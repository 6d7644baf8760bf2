#include "cluster/file_entry.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <utility>

#include "base/bytes.h"
#include "base/descriptors.h"
#include "base/durable_file.h"
#include "base/local_files.h"
#include "cold/directory_store.h"
#include "storage/data_directory.h"

namespace kalamdb::cluster {
namespace {

constexpr char kFileEntry = '\xF1';
// The commits of clients come between two entries of about this size.
constexpr size_t kFileEntryBytes = 256 << 10;

bool IsReplicatedPath(std::string_view path) {
  const size_t slash = path.find('/');
  const std::string_view top = path.substr(0, slash);
  return slash != std::string_view::npos &&
         (top == storage::part::kLocalStorage.name || top == storage::part::kExports.name) &&
         IsInside(path.substr(slash + 1));
}

Status AppendChange(std::string* entry, const FileChange& change) {
  if (!IsReplicatedPath(change.path)) {
    return StorageError(fmt::format("'{}' is no path inside of a storage", change.path));
  }
  if (entry->empty()) entry->push_back(kFileEntry);
  entry->push_back(static_cast<char>(change.kind));
  AppendLengthPrefixed(entry, change.path);
  AppendVarint(entry, change.offset);
  AppendLengthPrefixed(entry, change.bytes);
  return {};
}

// Sets `new_names` when the caller has to sync the file system, which it does once for many files.
Status WritePiece(const std::filesystem::path& path, const FileChange& change, bool* new_names) {
  KDB_RETURN_IF_ERROR(MakeDirectory(path.parent_path()));
  std::error_code error;
  // The file before may share its bytes with a backup.
  if (change.offset == 0) std::filesystem::remove(path, error);
  const bool exists = !error && std::filesystem::exists(path, error);
  if (error) return FileError("replace", path, error);
  const FileDescriptor file(open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0666));
  errno = file.open() ? ENOSPC : errno;  // of a short write
  const bool durable = change.kind == FileChange::Kind::kWriteDurably;
  const bool written =
      file.open() &&
      pwrite(file.fd(), change.bytes.data(), change.bytes.size(),
             static_cast<off_t>(change.offset)) == static_cast<ssize_t>(change.bytes.size()) &&
      (!durable || !exists || fdatasync(file.fd()) == 0);
  error.assign(errno, std::generic_category());
  if (durable && !exists) *new_names = true;
  return written ? Status() : FileError("write", path, error);
}

}  // namespace

Status CheckStorageIsMounted(const storage::DataDirectory& data) {
  const std::string mark = data.Path(storage::part::kLocalStorage, kStorageMark);
  KDB_ASSIGN_OR_RETURN(const bool is_there, FileExists(mark));
  return is_there ? Status()
                  : StorageError(fmt::format("{} is missing: is its disk mounted?", mark));
}

bool IsInside(std::string_view path) {
  return !path.empty() && path.front() != '/' &&
         path.find_first_of(std::string_view("\0\r\n", 3)) == std::string_view::npos &&
         !fmt::format("/{}/", path).contains("/../");
}

bool IsFileEntry(std::string_view entry) { return entry.starts_with(kFileEntry); }

Result<std::vector<FileChange>> ParseFileEntry(std::string_view entry) {
  const Status damaged = Corruption("an entry of the log with files is damaged");
  if (!IsFileEntry(entry)) return damaged;
  std::vector<FileChange> changes;
  for (ByteReader in(entry.substr(1)); !in.empty();) {
    FileChange& change = changes.emplace_back();
    change.kind = static_cast<FileChange::Kind>(in.Byte());
    change.path = in.LengthPrefixed();
    change.offset = in.Varint();
    change.bytes = in.LengthPrefixed();
    if (!in.ok() || change.kind > FileChange::Kind::kRemove || !IsReplicatedPath(change.path))
      return damaged;
  }
  return changes;
}

Status ApplyFileEntry(std::string_view entry, const storage::DataDirectory& data) {
  KDB_ASSIGN_OR_RETURN(const std::vector<FileChange> changes, ParseFileEntry(entry));
  KDB_RETURN_IF_ERROR(CheckStorageIsMounted(data));
  const std::filesystem::path base = data.root();
  std::filesystem::path top;  // storage or exports; one entry concerns one of them
  bool new_names = false;
  for (const FileChange& change : changes) {
    const size_t slash = change.path.find('/');
    top = base / change.path.substr(0, slash);
    const std::string below(change.path.substr(slash + 1));
    KDB_RETURN_IF_ERROR(change.kind == FileChange::Kind::kRemove
                            ? cold::DirectoryStore(top).RemoveAll(below, nullptr)
                            : WritePiece(top / below, change, &new_names));
  }
  return new_names ? SyncFileSystem(top) : Status();
}

Status FileEntryWriter::Copy(std::span<const std::string> paths, bool durable,
                             const StopToken* stop) {
  const auto kind = durable ? FileChange::Kind::kWriteDurably : FileChange::Kind::kWrite;
  std::string entry, piece(kFileEntryBytes, '\0');
  for (const std::string& path : paths) {
    std::ifstream file(directory_ + "/" + path, std::ios::binary);
    for (uint64_t offset = 0; !file.eof(); offset += piece.size()) {
      file.read(piece.data(), static_cast<std::streamsize>(piece.size()));
      if (file.bad() || (!file && !file.eof())) {
        return ErrnoError("read", path);
      }
      const std::string_view bytes(piece.data(), static_cast<size_t>(file.gcount()));
      KDB_RETURN_IF_ERROR(AppendChange(&entry, {kind, path, offset, bytes}));
      if (entry.size() < kFileEntryBytes) continue;
      if (stop != nullptr) KDB_RETURN_IF_ERROR(stop->Check());
      KDB_RETURN_IF_ERROR(agree_(std::exchange(entry, {})));
    }
  }
  return entry.empty() ? Status() : agree_(std::move(entry));
}

Status FileEntryWriter::Remove(const std::string& path) {
  std::string entry;
  KDB_RETURN_IF_ERROR(AppendChange(&entry, {FileChange::Kind::kRemove, path}));
  return agree_(std::move(entry));
}

}  // namespace kalamdb::cluster
