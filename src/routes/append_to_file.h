// Writes a piece of an upload to its temporary file.
#pragma once

#include <fcntl.h>
#include <unistd.h>

#include <string>
#include <string_view>

#include "base/descriptors.h"
#include "base/durable_file.h"
#include "base/status.h"

namespace kalamdb::server {

// Opens the file each time: a client that sends slowly keeps no descriptor.
inline Status AppendToFile(const std::string& path, std::string_view bytes) {
  const int fd = open(path.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0666);
  bool good = fd >= 0 && WriteAll(fd, bytes);
  if (fd >= 0 && close(fd) != 0) good = false;
  return good ? Status() : ErrnoError("write", path);
}

}  // namespace kalamdb::server
