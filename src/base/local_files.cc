#include "base/local_files.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>
#include <zlib.h>

#include <cerrno>
#include <fstream>

#include "base/descriptors.h"
#include "base/durable_file.h"

namespace kalamdb {
namespace {

Status CopyOneFile(const std::filesystem::path& from, const std::filesystem::path& to,
                   const CopyRules& rules) {
  namespace fs = std::filesystem;
  if (rules.stop != nullptr) KDB_RETURN_IF_ERROR(rules.stop->Check());
  std::error_code error;
  // A hard link to a relative symbolic link would lead nowhere.
  if (rules.never_changes != nullptr && rules.never_changes(from) && !fs::is_symlink(from, error)) {
    fs::create_hard_link(from, to, error);
    if (!error) return {};
  }
  fs::copy_file(from, to, fs::copy_options::overwrite_existing, error);
  if (!error || (rules.skips_deleted && error == std::errc::no_such_file_or_directory)) return {};
  // The library reports a full disk as an error of input or output.
  std::error_code unknown;
  const uintmax_t needed = fs::file_size(from, unknown);
  if (!unknown && fs::space(to.parent_path(), unknown).available < needed) {
    error = std::make_error_code(std::errc::no_space_on_device);
  }
  return FileError("copy", from, error);
}

}  // namespace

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

Result<std::optional<std::string>> ReadFirstLine(const std::filesystem::path& path) {
  std::ifstream file(path);
  if (!file.is_open() && errno == ENOENT) return std::optional<std::string>();
  std::string line;
  if (!file.is_open() || std::getline(file, line).bad()) return ErrnoError("read", path);
  return std::optional(std::move(line));
}

Status ReadInPieces(const std::filesystem::path& path, size_t offset,
                    const std::function<Status(std::string_view)>& take) {
  constexpr size_t kPieceBytes = 128 << 10;
  std::ifstream file(path, std::ios::binary);
  file.seekg(static_cast<std::streamoff>(offset));
  std::string piece(kPieceBytes, '\0');
  while (file) {
    file.read(piece.data(), kPieceBytes);
    const auto size = static_cast<size_t>(file.gcount());
    if (size != 0) KDB_RETURN_IF_ERROR(take({piece.data(), size}));
  }
  return file.eof() && !file.bad() ? Status() : ErrnoError("read", path);
}

Result<uint32_t> Crc32OfFile(const std::filesystem::path& path, size_t offset,
                             const StopToken* stop) {
  uLong sum = 0;
  KDB_RETURN_IF_ERROR(ReadInPieces(path, offset, [&](std::string_view piece) {
    sum = crc32_z(sum, reinterpret_cast<const Bytef*>(piece.data()), piece.size());
    return stop == nullptr ? Status() : stop->Check();
  }));
  return static_cast<uint32_t>(sum);
}

Status WriteSmallFile(const std::filesystem::path& path, std::string_view text) {
  std::ofstream file(path, std::ios::binary | std::ios::trunc);
  file << text;
  file.close();
  return file ? Status() : StorageError(fmt::format("cannot write {}", path.string()));
}

Result<std::vector<std::filesystem::path>> ListDirectory(const std::filesystem::path& path) {
  std::vector<std::filesystem::path> entries;
  std::error_code error;
  for (std::filesystem::directory_iterator it(path, error), end; !error && it != end;
       it.increment(error)) {
    entries.push_back(it->path());
  }
  if (error) return FileError("read", path, error);
  return entries;
}

Status ForEachFileBelow(const std::filesystem::path& path,
                        const std::function<Status(const std::filesystem::path&)>& visit) {
  namespace fs = std::filesystem;
  std::error_code error;
  const auto has_failed = [&] { return error && error != std::errc::no_such_file_or_directory; };
  for (fs::directory_iterator it(path, error), end; !error && it != end; it.increment(error)) {
    if (IsLostAndFound(it->path())) continue;
    const fs::file_status own = it->symlink_status(error);
    const fs::file_status target = fs::is_symlink(own) ? it->status(error) : own;
    if (has_failed()) return FileError("read", it->path(), error);
    // At once, because a list of the directories would have an entry for each owner.
    if (fs::is_directory(own)) KDB_RETURN_IF_ERROR(ForEachFileBelow(it->path(), visit));
    if (fs::is_regular_file(target)) KDB_RETURN_IF_ERROR(visit(it->path()));
  }
  return has_failed() ? FileError("read", path, error) : Status();
}

Result<std::vector<std::filesystem::path>> ListFilesBelow(const std::filesystem::path& path) {
  std::vector<std::filesystem::path> files;
  KDB_RETURN_IF_ERROR(ForEachFileBelow(path, [&](const std::filesystem::path& file) {
    files.push_back(file);
    return Status();
  }));
  return files;
}

Status MakeDirectory(const std::filesystem::path& path) {
  constexpr int kTries = 8;
  std::error_code error;
  for (int i = 0; i < kTries; ++i) {
    std::filesystem::create_directories(path, error);
    if (error != std::errc::no_such_file_or_directory) break;
  }
  return error ? FileError("create", path, error) : Status();
}

Status RemoveTree(const std::filesystem::path& path, const StopToken* stop) {
  namespace fs = std::filesystem;
  if (stop != nullptr) KDB_RETURN_IF_ERROR(stop->Check());
  std::error_code error;
  if (fs::is_directory(fs::symlink_status(path, error))) {
    for (fs::directory_iterator it(path, error), end; !error && it != end; it.increment(error)) {
      KDB_RETURN_IF_ERROR(RemoveTree(it->path(), stop));
    }
  }
  if (!error) fs::remove(path, error);
  const bool gone = !error || error == std::errc::no_such_file_or_directory ||
                    error == std::errc::not_a_directory || error == std::errc::filename_too_long;
  return gone ? Status() : FileError("delete", path, error);
}

Status SyncFile(const std::filesystem::path& base, const std::filesystem::path& relative) {
  for (std::filesystem::path part = relative;; part = part.parent_path()) {
    KDB_RETURN_IF_ERROR(SyncPath(base / part));
    if (!part.has_relative_path()) return {};
  }
}

Status SyncFileSystem(const std::filesystem::path& path) {
  const FileDescriptor file(open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (file.open() && syncfs(file.fd()) == 0) return {};
  return FileError("sync", path, {errno, std::generic_category()});
}

Status CopyTree(const std::filesystem::path& from, const std::filesystem::path& to,
                const CopyRules& rules) {
  namespace fs = std::filesystem;
  std::error_code error;
  if (!fs::is_directory(from, error)) {
    KDB_RETURN_IF_ERROR(MakeDirectory(to.parent_path()));
    return CopyOneFile(from, to, rules);
  }
  KDB_RETURN_IF_ERROR(MakeDirectory(to));
  for (fs::directory_iterator it(from, error), end; !error && it != end; it.increment(error)) {
    if (IsLostAndFound(it->path())) continue;
    const fs::path target = to / it->path().filename();
    std::error_code unknown;  // the copy of the file then says what is wrong
    KDB_RETURN_IF_ERROR(it->is_directory(unknown) ? CopyTree(it->path(), target, rules)
                                                  : CopyOneFile(it->path(), target, rules));
  }
  if (!error || (rules.skips_deleted && error == std::errc::no_such_file_or_directory)) return {};
  return FileError("read", from, error);
}

}  // namespace kalamdb
