// Operations on local files. Their errors name the file.
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>
#include <vector>

#include "base/status.h"
#include "base/stop_token.h"

namespace kalamdb {

// "cannot <doing> <path>: <why>"
Status FileError(std::string_view doing, const std::filesystem::path& path,
                 const std::error_code& error);
// An error of the disk is not taken for a missing file.
Result<bool> FileExists(const std::filesystem::path& path);
// Without its line feed; none: there is no such file. An error of the disk is not taken for a
// missing or empty file.
Result<std::optional<std::string>> ReadFirstLine(const std::filesystem::path& path);
// Calls `take` with the bytes of the file from `offset` on, a piece at a time, until it fails.
Status ReadInPieces(const std::filesystem::path& path, size_t offset,
                    const std::function<Status(std::string_view piece)>& take);
// CRC-32 of the bytes from `offset` on. `stop` may be null.
Result<uint32_t> Crc32OfFile(const std::filesystem::path& path, size_t offset = 0,
                             const StopToken* stop = nullptr);
// Replaces the content of the file. Syncs nothing.
Status WriteSmallFile(const std::filesystem::path& path, std::string_view text);
// The paths of the entries, in no order. A directory that does not exist is an error.
Result<std::vector<std::filesystem::path>> ListDirectory(const std::filesystem::path& path);
// The paths of the regular files at any depth, in no order. A directory that does not exist has
// none, and what is deleted meanwhile may be left out. Any other failure is an error.
Status ForEachFileBelow(const std::filesystem::path& path,
                        const std::function<Status(const std::filesystem::path&)>& visit);
// The same as a list, which takes up to a KiB for each file.
Result<std::vector<std::filesystem::path>> ListFilesBelow(const std::filesystem::path& path);
// Also creates missing parent directories, even if another thread removes empty ones meanwhile.
Status MakeDirectory(const std::filesystem::path& path);
// Deletes a file, or a directory with all that is below it; a path that does not exist is no error.
// Follows no symbolic link. `stop` is checked before each entry, and may be null.
Status RemoveTree(const std::filesystem::path& path, const StopToken* stop);
// Syncs a file, and its name in each directory from its own up to `base`.
Status SyncFile(const std::filesystem::path& base, const std::filesystem::path& relative);
// Syncs the whole file system of `path`: new file names are durable afterwards as well, and one
// call is cheaper than one for each file.
Status SyncFileSystem(const std::filesystem::path& path);

// Whether it is the directory that a file system keeps at its top. It belongs to the administrator
// of the machine, and is no part of the data.
inline bool IsLostAndFound(const std::filesystem::path& path) {
  return path.filename() == "lost+found";
}

struct CopyRules {
  // Whether a file never changes. Its copy is then a hard link, where the file system allows one.
  bool (*never_changes)(const std::filesystem::path& file) = nullptr;
  // The source is in use: a file that is deleted during the copy is left out.
  bool skips_deleted = false;
  const StopToken* stop = nullptr;  // checked before each file; may be null
};
// Copies a file, or a directory with all that is below it, and creates missing parent directories.
// Follows symbolic links to directories, because an operator may have moved a part to another disk.
// Syncs nothing.
Status CopyTree(const std::filesystem::path& from, const std::filesystem::path& to,
                const CopyRules& rules);

}  // namespace kalamdb
