#include "base/secret_file.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <cerrno>

#include "base/durable_file.h"
#include "base/id_source.h"

namespace kalamdb {
namespace {

constexpr size_t kDigits = 64;

}  // namespace

Result<std::string> ReadOrCreateSecret(const std::string& path) {
  const int fd = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (fd < 0 && errno == ENOENT) {
    const std::string secret = RandomHex32() + RandomHex32();
    KDB_RETURN_IF_ERROR(WriteFileDurably(path, secret + "\n", 0600));
    return secret;
  }
  if (fd < 0) return ErrnoError("read", path);
  std::string text(kDigits + 1, '\0');
  const ssize_t size = ::read(fd, text.data(), text.size());
  const Status read = size < 0 ? ErrnoError("read", path) : Status();
  ::close(fd);
  KDB_RETURN_IF_ERROR(read);
  // HMAC pads its key with zeros, so a key of zeros would be the empty key.
  if (size != static_cast<ssize_t>(text.size()) || text.back() != '\n' || text.contains('\0')) {
    return StorageError(fmt::format("{} is damaged: it must have {} hex digits", path, kDigits));
  }
  text.pop_back();
  return text;
}

}  // namespace kalamdb
