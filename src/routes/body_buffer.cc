#include "routes/body_buffer.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>

#include "storage/spare_space.h"

namespace kalamdb::server {

namespace {
constexpr size_t kChunkBytes = 64 << 10;
// A complete answer frees its worker, and then nothing limits how many of them wait unread. So a
// longer one is streamed.
constexpr size_t kMostAtOnceBytes = 128 << 10;

// A file without a name, on any file system.
int OpenUnnamed(const std::string& directory) {
  const int fd = open(directory.c_str(), O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
  if (fd >= 0 || (errno != EOPNOTSUPP && errno != EISDIR && errno != EINVAL)) return fd;
  std::string path = directory + "/answer-XXXXXX";
  const int named = mkostemp(path.data(), O_CLOEXEC);
  if (named >= 0) unlink(path.c_str());
  return named;
}

}  // namespace

Status BodyBuffer::SpillIfFull() {
  if (tail_.size() < bound_) return {};
  if (!fd_.open()) {
    fd_ = FileDescriptor(OpenUnnamed(directory_));
    if (!fd_.open()) {
      return StorageError(fmt::format("cannot create a temporary file in {}: {}", directory_,
                                      std::strerror(errno)));
    }
  }
  if (file_bytes_ + tail_.size() > file_bound_) {
    return ExecutionError(
        fmt::format("the results of one batch exceed {} MiB; send its statements one by one",
                    file_bound_ >> 20));
  }
  if (storage::IsShortOfSpace(directory_)) {
    return Status(ErrorCode::kUnavailable,
                  "the disk is nearly full, and the results of the batch need it; send its "
                  "statements one by one");
  }
  if (!WriteAll(fd_.fd(), tail_)) {
    return StorageError(fmt::format("cannot write a temporary file: {}", std::strerror(errno)));
  }
  file_bytes_ += tail_.size();
  tail_.clear();
  if (tail_.capacity() > 4 * kChunkBytes) tail_.shrink_to_fit();
  // Later results fill the memory again only in pieces of a chunk.
  bound_ = kChunkBytes;
  return {};
}

bool BodyBuffer::SendTo(int http_status, Reply& reply) {
  if (!fd_.open() && tail_.size() <= kMostAtOnceBytes) {
    reply.Complete(http_status, std::move(tail_));
    return true;
  }
  // A client may read slowly, so the answer waits on the disk. If that fails, it stays in memory.
  bound_ = kChunkBytes;
  (void)SpillIfFull();
  if (!reply.Begin(http_status)) return false;
  for (uint64_t sent = 0; sent < file_bytes_;) {
    std::string chunk(std::min<uint64_t>(kChunkBytes, file_bytes_ - sent), '\0');
    const ssize_t n = pread(fd_.fd(), chunk.data(), chunk.size(), static_cast<off_t>(sent));
    if (n < 0 && errno == EINTR) continue;
    // An answer that breaks off must not look complete.
    if (n <= 0) return false;
    sent += static_cast<uint64_t>(n);
    chunk.resize(static_cast<size_t>(n));
    if (!reply.Write(std::move(chunk))) return false;
  }
  if (!reply.Write(std::move(tail_))) return false;
  reply.End();
  return true;
}

}  // namespace kalamdb::server
