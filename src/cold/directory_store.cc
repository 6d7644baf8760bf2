#include "cold/directory_store.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <fstream>

#include "base/local_files.h"

namespace kalamdb::cold {

namespace fs = std::filesystem;

Status DirectoryStore::Put(const std::string& path, const std::string& local_file,
                           const StopToken*) {
  const fs::path to = fs::path(base_) / path;
  const fs::path fresh = to.string() + ".tmp";
  KDB_RETURN_IF_ERROR(MakeDirectory(to.parent_path()));
  std::error_code error;
  fs::copy_file(local_file, fresh, fs::copy_options::overwrite_existing, error);
  if (error) return FileError("write", fresh, error);
  fs::rename(fresh, to, error);
  return error ? FileError("write", to, error) : Status();
}

Status DirectoryStore::Get(const std::string& path, const std::string& local_file,
                           uint64_t most_bytes, const StopToken*) {
  const fs::path from = fs::path(base_) / path;
  std::error_code error;
  KDB_ASSIGN_OR_RETURN(const bool exists, FileExists(from));
  if (!exists) return NotFound(from.string() + " does not exist");
  const uint64_t bytes = fs::file_size(from, error);
  if (error) return FileError("read", from, error);
  if (bytes > most_bytes) return StorageError(from.string() + " is too large");
  fs::copy_file(from, local_file, fs::copy_options::overwrite_existing, error);
  return error ? FileError("read", from, error) : Status();
}

Status DirectoryStore::Read(const std::string& path, const FileRead& read, const StopToken* stop) {
  constexpr uint64_t kPiece = 32 << 10;  // a download holds several while its client does not read
  const fs::path from = fs::path(base_) / path;
  std::ifstream file(from, std::ios::binary);
  if (!file) {
    const std::error_code error(errno, std::generic_category());
    return error == std::errc::no_such_file_or_directory
               ? NotFound(from.string() + " does not exist")
               : FileError("read", from, error);
  }
  file.seekg(static_cast<std::streamoff>(read.offset));
  std::string piece;
  for (uint64_t left = read.length; left != 0; left -= piece.size()) {
    if (stop != nullptr) KDB_RETURN_IF_ERROR(stop->Check());
    piece.resize(std::min(left, kPiece));
    if (!file.read(piece.data(), static_cast<std::streamsize>(piece.size()))) {
      return StorageError(from.string() + " cannot be read to its end");
    }
    KDB_RETURN_IF_ERROR(read.take(piece));
  }
  return {};
}

Status DirectoryStore::Remove(const std::string& path, const StopToken*) {
  const fs::path file = fs::path(base_) / path;
  std::error_code error;
  fs::remove(file, error);
  // A file whose name is too long cannot exist.
  const bool removed = !error || error == std::errc::filename_too_long;
  return removed ? Status() : FileError("delete", file, error);
}

Status DirectoryStore::RemoveAll(const std::string& directory, const StopToken* stop) {
  const fs::path base = base_;
  const fs::path all = base / directory;
  KDB_RETURN_IF_ERROR(RemoveTree(all, stop));
  for (fs::path above = all.parent_path(); above != base && above.has_relative_path();
       above = above.parent_path()) {
    // Not fs::remove: it would delete a link to a directory that others use.
    if (rmdir(above.c_str()) != 0 && errno != ENOENT) break;
  }
  return {};
}

Result<std::vector<std::string>> DirectoryStore::List(const std::string& directory,
                                                      const StopToken* stop) {
  std::vector<std::string> paths;
  const fs::path base = base_;
  KDB_RETURN_IF_ERROR(ForEachFileBelow(base / directory, [&](const fs::path& file) {
    paths.push_back(file.lexically_relative(base));
    return stop == nullptr ? Status() : stop->Check();
  }));
  return paths;
}

Status DirectoryStore::Sync() { return SyncFileSystem(base_); }

}  // namespace kalamdb::cold
