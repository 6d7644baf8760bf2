#include "base/secret_file.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <unistd.h>

#include <cerrno>

#include "base/descriptors.h"
#include "base/durable_file.h"
#include "base/id_source.h"

namespace kalamdb {
namespace {

constexpr size_t kDigits = 64;

bool IsMissing(const std::string& path) {
  return ::access(path.c_str(), F_OK) != 0 && errno == ENOENT;
}

// Of several first callers only one writes, so that all get the same secret.
Status CreateSecretOnce(const std::string& path) {
  const std::string lock_path = path + ".lock";
  const FileDescriptor lock(::open(lock_path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
  if (!lock.open()) return ErrnoError("create", lock_path);
  (void)::flock(lock.fd(), LOCK_EX);  // some file systems have no locks
  if (IsMissing(path))
    KDB_RETURN_IF_ERROR(WriteFileDurably(path, RandomHex32() + RandomHex32() + "\n", 0600));
  ::unlink(lock_path.c_str());
  return {};
}

}  // namespace

Result<std::string> ReadOrCreateSecret(const std::string& path) {
  if (IsMissing(path)) KDB_RETURN_IF_ERROR(CreateSecretOnce(path));
  std::string text(kDigits + 1, '\0');
  const FileDescriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  const ssize_t size = file.open() ? ::read(file.fd(), text.data(), text.size()) : -1;
  if (size < 0) return ErrnoError("read", path);
  // HMAC pads its key with zeros, so a key of zeros would be the empty key.
  if (size != static_cast<ssize_t>(text.size()) || text.back() != '\n' || text.contains('\0')) {
    return StorageError(fmt::format("{} is damaged: it must have {} hex digits", path, kDigits));
  }
  text.pop_back();
  return text;
}

}  // namespace kalamdb
