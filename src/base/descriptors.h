// Writing to blocking file descriptors.
#pragma once

#include <unistd.h>

#include <cerrno>
#include <string_view>

namespace kalamdb {

// Writes all of `bytes`, in as many calls as it takes. False: errno says why it failed.
inline bool WriteAll(int fd, std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t n = ::write(fd, bytes.data(), bytes.size());
    if (n < 0 && errno == EINTR) continue;
    if (n <= 0) return false;
    bytes.remove_prefix(static_cast<size_t>(n));
  }
  return true;
}

}  // namespace kalamdb
