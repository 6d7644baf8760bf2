// Paths, and files that only their owner may read.
#include "cli/user_files.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <pwd.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>

#include "base/descriptors.h"
#include "client/mistakes.h"
#include "console/input_file.h"

namespace kalamdb::cli {

std::string HomeDirectory() {
  for (const char* name : {"HOME", "USERPROFILE"}) {
    const char* value = std::getenv(name);
    if (value != nullptr && *value != '\0' && std::string_view(value) != "/") return value;
  }
  if (const passwd* account = getpwuid(getuid()); account != nullptr && *account->pw_dir != '\0') {
    return account->pw_dir;
  }
  return ".";
}

std::string DefaultConfigPath() { return HomeDirectory() + "/.kalam/config.toml"; }

std::string CredentialsPath() {
  const char* path = std::getenv("KALAMDB_CREDENTIALS_PATH");
  if (path != nullptr && *path != '\0') return path;
  return HomeDirectory() + "/.kalam/credentials.toml";
}

std::string ExpandHome(const std::string& path) {
  return path.rfind("~/", 0) == 0 ? HomeDirectory() + path.substr(1) : path;
}

bool FileExists(const std::string& path) {
  std::error_code error;
  return std::filesystem::exists(path, error);
}

Result<std::string> ReadFile(const std::string& path, size_t most_bytes, int interrupt) {
  KDB_ASSIGN_OR_RETURN(const auto file, console::InputFile::Open(path, interrupt));
  return file->ReadAll(most_bytes);
}

std::string FileBehind(const std::string& path) {
  std::error_code error;
  if (std::filesystem::is_other(path, error)) return {};
  // The last link may lead to a file that does not exist yet.
  constexpr int kMostLinks = 40;
  std::filesystem::path file = path;
  for (int i = 0; i < kMostLinks && std::filesystem::is_symlink(file, error); ++i)
    file = file.parent_path() / std::filesystem::read_symlink(file, error);
  return file;
}

Status WriteFilePrivately(const std::string& name, std::string_view text) {
  const std::string path = FileBehind(name);
  if (path.empty()) return {};
  std::error_code error;
  const std::filesystem::path parent = std::filesystem::path(path).parent_path();
  if (!parent.empty()) std::filesystem::create_directories(parent, error);
  // Renamed into place: whoever reads sees the old text or the new one.
  const std::string draft = fmt::format("{}.{}.tmp", path, getpid());
  const int fd = open(draft.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0600);
  if (fd < 0) return client::CannotWrite(path);
  fchmod(fd, 0600);
  bool good = WriteAll(fd, text) && fsync(fd) == 0;
  good = close(fd) == 0 && good;
  if (good && rename(draft.c_str(), path.c_str()) == 0) return Status::Ok();
  const Status status = client::CannotWrite(path);
  unlink(draft.c_str());
  return status;
}

bool LockExclusively(int fd) {
  while (flock(fd, LOCK_EX) != 0) {
    if (errno != EINTR) return false;
  }
  return true;
}

DirectoryLock::DirectoryLock(const std::string& path) {
  std::error_code error;
  const std::filesystem::path directory =
      std::filesystem::absolute(FileBehind(path), error).parent_path();
  std::filesystem::create_directories(directory, error);
  fd_ = FileDescriptor(open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (fd_.open()) LockExclusively(fd_.fd());
}

std::string TomlString(std::string_view text) {
  std::string out = "\"";
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    if (c == '"' || c == '\\') {
      out += '\\';
      out += c;
    } else if (byte < 0x20 || byte == 0x7f) {
      out += fmt::format("\\u{:04x}", byte);
    } else {
      out += c;
    }
  }
  return out + "\"";
}

}  // namespace kalamdb::cli
