// An open socket. The destructor closes it.
#pragma once

#include <unistd.h>

#include <utility>

namespace kalamdb::net {

class Socket {
 public:
  Socket() = default;
  explicit Socket(int fd) : fd_(fd) {}
  Socket(Socket&& other) noexcept : fd_(std::exchange(other.fd_, -1)) {}
  Socket& operator=(Socket&& other) noexcept {
    if (this != &other) {
      Close();
      fd_ = std::exchange(other.fd_, -1);
    }
    return *this;
  }
  ~Socket() { Close(); }

  [[nodiscard]] int fd() const { return fd_; }
  [[nodiscard]] bool open() const { return fd_ >= 0; }
  void Close() {
    if (fd_ >= 0) ::close(std::exchange(fd_, -1));
  }

 private:
  int fd_ = -1;
};

// For connections that are idle for hours: the kernel probes whether the peer is still there.
// Accepted sockets inherit this from the listening one.
void KeepAlive(int fd);

}  // namespace kalamdb::net
