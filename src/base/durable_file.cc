#include "base/durable_file.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>

#include "base/descriptors.h"

namespace kalamdb {

Status ErrnoError(std::string_view doing, const std::string& path) {
  return StorageError(fmt::format("cannot {} {}: {}", doing, path, std::strerror(errno)));
}

Status SyncPath(const std::string& path) {
  const FileDescriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  return file.open() && ::fsync(file.fd()) == 0 ? Status() : ErrnoError("sync", path);
}

Status WriteFileDurably(const std::string& path, std::string_view bytes, mode_t mode) {
  const std::string aside = path + ".tmp";
  const FileDescriptor file(::open(aside.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, mode));
  if (!file.open()) return ErrnoError("create", aside);
  if (!WriteAll(file.fd(), bytes) || ::fsync(file.fd()) != 0) return ErrnoError("write", aside);
  if (::rename(aside.c_str(), path.c_str()) != 0) return ErrnoError("rename", aside);
  return SyncPath(std::filesystem::path(path).replace_filename("."));
}

}  // namespace kalamdb
