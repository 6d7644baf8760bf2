#include "cold/files.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <cerrno>

#include "base/durable_file.h"

namespace kalamdb::cold {

Status FileError(std::string_view doing, const std::filesystem::path& path,
                 const std::error_code& error) {
  return StorageError(fmt::format("cannot {} {}: {}", doing, path.string(), error.message()));
}

Result<bool> FileExists(const std::filesystem::path& path) {
  std::error_code error;
  const bool exists = std::filesystem::exists(path, error);
  if (error) return FileError("look for", path, error);
  return exists;
}

Status MakeDirectory(const std::filesystem::path& path) {
  std::error_code error;
  std::filesystem::create_directories(path, error);
  return error ? FileError("create", path, error) : Status();
}

Status SyncFile(const std::filesystem::path& base, const std::filesystem::path& relative) {
  for (std::filesystem::path part = relative;; part = part.parent_path()) {
    KDB_RETURN_IF_ERROR(SyncPath(base / part));
    if (!part.has_relative_path()) return {};
  }
}

Status SyncFileSystem(const std::filesystem::path& path) {
  const int fd = open(path.c_str(), O_RDONLY | O_CLOEXEC);
  const bool synced = fd >= 0 && syncfs(fd) == 0;
  const std::error_code error(errno, std::generic_category());
  if (fd >= 0) close(fd);
  return synced ? Status::Ok() : FileError("sync", path, error);
}

}  // namespace kalamdb::cold
