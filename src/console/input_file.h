// Opens the files that a user names for reading.
#pragma once

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <string>
#include <string_view>

#include "base/status.h"

namespace kalamdb::console {

inline constexpr std::string_view kStandardInput = "/dev/stdin";

// As open(2). Standard input is duplicated instead: opening it would begin a redirected file anew,
// and fails for a socket.
inline int OpenToRead(const std::string& path) {
  return path == kStandardInput ? fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 0)
                                : open(path.c_str(), O_RDONLY | O_CLOEXEC);
}

inline Status Unreadable(const std::string& path, std::string_view why) {
  return {ErrorCode::kInvalidInput, fmt::format("File error: Failed to read {}: {}", path, why)};
}

}  // namespace kalamdb::console
