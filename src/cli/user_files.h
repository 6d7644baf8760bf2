// Files of the person at the command line, under ~/.kalam.
#pragma once

#include <string>
#include <string_view>

#include "base/descriptors.h"
#include "base/status.h"

namespace kalamdb::cli {

// HOME, then USERPROFILE (each ignored when empty or "/"), then the account's home, then the
// current directory.
std::string HomeDirectory();
std::string DefaultConfigPath();
// KALAMDB_CREDENTIALS_PATH, else ~/.kalam/credentials.toml.
std::string CredentialsPath();

// "~/x" means x in the home directory.
std::string ExpandHome(const std::string& path);
bool FileExists(const std::string& path);
// A whole console::InputFile.
Result<std::string> ReadFile(const std::string& path, size_t most_bytes = 256 << 20,
                             int interrupt = -1);
// The file to replace for `path`: links are followed. Empty for a device such as /dev/null, which
// asks for no file.
std::string FileBehind(const std::string& path);
// Replaces the file behind `name` as a whole, mode 0600; makes missing directories.
Status WriteFilePrivately(const std::string& name, std::string_view text);
// Waits for an exclusive lock on an open file. False: its file system has no locks.
bool LockExclusively(int fd);
// Keeps other shells from changing the file `path` meanwhile. It locks the directory, because the
// file is replaced by each change. On a file system without locks it does nothing.
class DirectoryLock {
 public:
  explicit DirectoryLock(const std::string& path);

 private:
  FileDescriptor fd_;
};

// A TOML string.
std::string TomlString(std::string_view text);

}  // namespace kalamdb::cli
