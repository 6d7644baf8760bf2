// All waiting is done in poll(), which watches the interrupt too.
#include "console/input_file.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

#include "client/mistakes.h"

namespace kalamdb::console {

Status Unreadable(const std::string& path, std::string_view why) {
  return client::FileError(fmt::format("Failed to read {}: {}", path, why));
}

Result<std::unique_ptr<InputFile>> InputFile::Open(std::string path, int interrupt) {
  // Standard input is duplicated: opening it would begin a redirected file anew, and fails for a
  // socket. Without O_NONBLOCK, opening a named pipe would wait for its writer.
  const int fd = path == kStandardInput ? fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 0)
                                        : open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK);
  if (fd < 0) return Unreadable(path, std::strerror(errno));
  std::unique_ptr<InputFile> file(new InputFile(fd, std::move(path), interrupt));
  struct stat about{};
  if (fstat(fd, &about) != 0) return Unreadable(file->path_, std::strerror(errno));
  if (S_ISDIR(about.st_mode)) return Unreadable(file->path_, std::strerror(EISDIR));
  if (S_ISREG(about.st_mode)) file->size_ = static_cast<uint64_t>(about.st_size);
  return file;
}

Result<size_t> InputFile::Read(char* buffer, size_t size) {
  for (;;) {
    pollfd entries[2] = {{fd_.fd(), POLLIN, 0}, {interrupt_, POLLIN, 0}};
    const int ready = poll(entries, 2, -1);
    if (entries[1].revents != 0) return Unreadable(path_, "cancelled");
    const ssize_t n = ready < 0 ? -1 : read(fd_.fd(), buffer, size);
    if (n >= 0) return static_cast<size_t>(n);
    if (errno != EINTR && errno != EAGAIN) return Unreadable(path_, std::strerror(errno));
  }
}

Result<std::string> InputFile::ReadAll(size_t most_bytes) {
  for (std::string text; text.size() <= most_bytes;) {
    KDB_ASSIGN_OR_RETURN(const size_t n, Read(block_.data(), block_.size()));
    if (n == 0) return text;
    text.append(block_.data(), n);
  }
  return Unreadable(path_, fmt::format("it has more than {} bytes", most_bytes));
}

InputFile::int_type InputFile::underflow() {
  const Result<size_t> n = Read(block_.data(), block_.size());
  if (!n.ok()) {
    stream_error_ = n.status();
    stream_.setstate(std::ios::badbit);
  }
  if (!n.ok() || *n == 0) return traits_type::eof();
  setg(block_.data(), block_.data(), block_.data() + *n);
  return traits_type::to_int_type(block_[0]);
}

}  // namespace kalamdb::console
