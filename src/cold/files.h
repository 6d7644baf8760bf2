// Operations on local files. Their errors name the file.
#pragma once

#include <filesystem>
#include <string_view>
#include <system_error>

#include "base/status.h"

namespace kalamdb::cold {

// "cannot <doing> <path>: <why>"
Status FileError(std::string_view doing, const std::filesystem::path& path,
                 const std::error_code& error);
// An error of the disk is not taken for a missing file.
Result<bool> FileExists(const std::filesystem::path& path);
// Also creates missing parent directories.
Status MakeDirectory(const std::filesystem::path& path);
// Syncs a file, and its name in each directory from its own up to `base`.
Status SyncFile(const std::filesystem::path& base, const std::filesystem::path& relative);
// Syncs the whole file system of `path`: new file names are durable afterwards as well, and one
// call is cheaper than one for each file.
Status SyncFileSystem(const std::filesystem::path& path);

}  // namespace kalamdb::cold
