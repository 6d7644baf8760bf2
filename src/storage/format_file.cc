#include "storage/format_file.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>

#include "base/descriptors.h"
#include "base/durable_file.h"
#include "base/local_files.h"

namespace kalamdb::storage {
namespace {

namespace fs = std::filesystem;
constexpr size_t kMaxFormatBytes = 4096;

std::string Expected(int format = kFormatVersion) {
  return fmt::format("kalamdb-data\nformat {}\nuser_shards {}\nhash {}\n", format, kUserShards,
                     kOwnerHashName);
}

Result<std::string> ReadSmallFile(const std::string& path) {
  const FileDescriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!file.open()) return ErrnoError("open", path);
  std::string text(kMaxFormatBytes, '\0');
  const ssize_t n = ::read(file.fd(), text.data(), text.size());
  if (n < 0) return ErrnoError("read", path);
  text.resize(static_cast<size_t>(n));
  return text;
}

// On one line, printable, for messages.
std::string Summary(std::string_view text) {
  std::string out;
  for (const char c : text.substr(0, 120)) {
    if (c == '\n') {
      out += "; ";
    } else {
      out += c >= ' ' && c < 127 ? c : '?';
    }
  }
  while (!out.empty() && (out.back() == ' ' || out.back() == ';')) out.pop_back();
  return out;
}

}  // namespace

Status LockDataDirectory(const std::string& directory) {
  std::error_code ec;
  // It holds every user's rows. A directory that the operator has made keeps its mode.
  if (fs::create_directories(directory, ec)) fs::permissions(directory, fs::perms::owner_all, ec);
  if (ec) return StorageError(fmt::format("cannot create {}: {}", directory, ec.message()));
  const int fd = ::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (fd < 0) return ErrnoError("open", directory);
  if (::flock(fd, LOCK_EX | LOCK_NB) == 0) return Status::Ok();  // the descriptor stays open
  const bool taken = errno == EWOULDBLOCK;
  ::close(fd);
  // Where the file system cannot lock a directory, RocksDB's lock is the only one.
  if (!taken) return Status::Ok();
  return InvalidOperation(
      fmt::format("data directory '{}' is in use by another process", directory));
}

Status CheckStoreIsThere(const DataDirectory& data) {
  KDB_ASSIGN_OR_RETURN(const bool has_format, FileExists(data.Path(part::kFormat)));
  KDB_ASSIGN_OR_RETURN(const bool has_storage, FileExists(data.Path(part::kLocalStorage)));
  KDB_ASSIGN_OR_RETURN(const bool has_store, FileExists(data.Path(part::kStore, "CURRENT")));
  if (!has_format || !has_storage || has_store) return {};
  return InvalidOperation(
      fmt::format("the store {0}/rocksdb or its file CURRENT is missing. Put it back, or move {0} "
                  "away to begin with an empty database",
                  data.root()));
}

Status CheckHasCurrent(const std::string& store) {
  KDB_ASSIGN_OR_RETURN(const bool has_current, FileExists(fs::path(store) / "CURRENT"));
  KDB_ASSIGN_OR_RETURN(const bool has_directory, FileExists(store));
  if (has_current || !has_directory) return {};
  KDB_ASSIGN_OR_RETURN(const auto files, ListDirectory(store));
  for (const fs::path& file : files) {
    const bool numbered = file.stem().string().find_first_not_of("0123456789") == std::string::npos;
    if (!numbered || (file.extension() != ".sst" && file.extension() != ".log")) continue;
    return InvalidOperation(fmt::format(
        "'{}' holds data, but its file CURRENT is missing. Put that back, or restore a backup",
        store));
  }
  return {};
}

Status WriteFormat(const DataDirectory& data) {
  return WriteFileDurably(data.Path(part::kFormat), Expected(), 0644);
}

Status CheckOrCreateFormat(const DataDirectory& data,
                           const std::function<Status(int earlier)>& before_change) {
  const std::string& directory = data.root();
  KDB_RETURN_IF_ERROR(MakeDirectory(directory));
  std::error_code ec;
  const std::string path = data.Path(part::kFormat);

  if (!fs::exists(path, ec) && !ec) {
    // The directory alone may be a mount point.
    const fs::path store = data.Path(part::kStore);
    if (fs::exists(store / "CURRENT", ec) || !CheckHasCurrent(store).ok()) {
      return InvalidOperation(fmt::format(
          "data directory '{}' holds a store but no FORMAT file: it was not made by this program",
          directory));
    }
    return WriteFormat(data);
  }
  KDB_ASSIGN_OR_RETURN(const int format, ReadFormat(data));
  if (format == kFormatVersion) return Status::Ok();
  KDB_RETURN_IF_ERROR(before_change(format));
  return WriteFormat(data);
}

Result<int> ReadFormat(const DataDirectory& data) {
  KDB_ASSIGN_OR_RETURN(const std::string found, ReadSmallFile(data.Path(part::kFormat)));
  for (int format = 1; format <= kFormatVersion; ++format) {
    if (found == Expected(format)) return format;
  }
  return InvalidOperation(
      fmt::format("data directory '{}' has an unknown format: found '{}', this program needs '{}'",
                  data.root(), Summary(found), Summary(Expected())));
}

}  // namespace kalamdb::storage
