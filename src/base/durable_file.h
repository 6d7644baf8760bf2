// Files that outlive a power loss. Errors are kStorage, and name the path.
#pragma once

#include <sys/types.h>

#include <string>
#include <string_view>

#include "base/status.h"

namespace kalamdb {

// "cannot <doing> <path>", and what errno says.
Status ErrnoError(std::string_view doing, const std::string& path);

// Syncs a file, or the names in a directory.
Status SyncPath(const std::string& path);

// Replaces the file completely or not at all, by way of `path` + ".tmp". `mode`: its permissions.
Status WriteFileDurably(const std::string& path, std::string_view bytes, mode_t mode);

}  // namespace kalamdb
