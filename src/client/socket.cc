// POSIX sockets and poll(): a client has one connection at a time and needs no event loop.
#include "client/socket.h"

#include <fmt/format.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <climits>
#include <cstring>
#include <memory>

namespace kalamdb::client {
namespace {

// What poll() takes: -1 waits for ever.
int Milliseconds(Deadline deadline) {
  if (deadline == kNoDeadline) return -1;
  const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - Clock::now()).count();
  if (left <= 0) return 0;
  return left > INT_MAX ? INT_MAX : static_cast<int>(left);
}

Status Broken(std::string_view what, int error) {
  if (error == ECANCELED) return InvalidOperation("Command cancelled");
  return {ErrorCode::kUnavailable, fmt::format("{}: {}", what, std::strerror(error))};
}

// 0 when `fd` is ready, ETIMEDOUT, ECANCELED, or the error of poll().
int WaitFor(int fd, short events, Deadline deadline, int interrupt_fd) {
  pollfd entries[2] = {{fd, events, 0}, {interrupt_fd, POLLIN, 0}};
  for (;;) {
    const int n = poll(entries, 2, Milliseconds(deadline));
    if (n > 0) return entries[0].revents != 0 ? 0 : ECANCELED;
    if (n == 0) return ETIMEDOUT;
    if (errno != EINTR) return errno;
  }
}

int ConnectOne(const addrinfo& address, Deadline deadline, int interrupt_fd, int* error) {
  const int fd = socket(address.ai_family, address.ai_socktype | SOCK_NONBLOCK | SOCK_CLOEXEC,
                        address.ai_protocol);
  if (fd < 0) {
    *error = errno;
    return -1;
  }
  *error = 0;
  if (connect(fd, address.ai_addr, address.ai_addrlen) != 0) {
    *error = errno;
    if (errno == EINPROGRESS || errno == EINTR) {
      *error = WaitFor(fd, POLLOUT, deadline, interrupt_fd);
      socklen_t size = sizeof *error;
      if (*error == 0) getsockopt(fd, SOL_SOCKET, SO_ERROR, error, &size);
    }
  }
  if (*error != 0) {
    close(fd);
    return -1;
  }
  const int one = 1;
  setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &one, sizeof one);
  return fd;
}

}  // namespace

Socket& Socket::operator=(Socket&& other) noexcept {
  if (this != &other) {
    Close();
    fd_ = other.fd_;
    tls_ = std::move(other.tls_);
    other.fd_ = -1;
  }
  return *this;
}

Result<Socket> Socket::Connect(const Endpoint& endpoint, std::chrono::milliseconds timeout,
                               int interrupt_fd, const std::function<void(x509_st*)>& inspect) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* list = nullptr;
  if (const int rc =
          getaddrinfo(endpoint.host.c_str(), std::to_string(endpoint.port).c_str(), &hints, &list);
      rc != 0) {
    return Status(ErrorCode::kUnavailable,
                  fmt::format("cannot find host '{}': {}", endpoint.host, gai_strerror(rc)));
  }
  const std::unique_ptr<addrinfo, decltype(&freeaddrinfo)> addresses(list, freeaddrinfo);
  const Deadline deadline = In(timeout);
  const Status late(ErrorCode::kTimeout,
                    fmt::format("no connection to {} within {} s", endpoint.Authority(),
                                timeout.count() / 1000.0));
  int error = EADDRNOTAVAIL;
  for (const addrinfo* a = list; a != nullptr; a = a->ai_next) {
    // An address that drops packets leaves half of the time to the next ones.
    const Deadline own =
        a->ai_next == nullptr ? deadline : deadline - (deadline - Clock::now()) / 2;
    const int fd = ConnectOne(*a, own, interrupt_fd, &error);
    if (fd < 0) continue;
    Socket socket(fd);
    if (endpoint.tls) {
      const Status status = socket.StartTls(endpoint, deadline, interrupt_fd);
      if (inspect && socket.tls_ != nullptr) {
        if (x509_st* certificate = socket.tls_->PeerCertificate()) inspect(certificate);
      }
      if (status.code() == ErrorCode::kTimeout) return late;
      // Its issuer may have been added since.
      if (status.code() == ErrorCode::kExecution && endpoint.trust) endpoint.trust->Forget();
      KDB_RETURN_IF_ERROR(status);
    }
    return socket;
  }
  if (error == ETIMEDOUT) return late;
  return Broken(fmt::format("cannot connect to {}", endpoint.Authority()), error);
}

Status Socket::StartTls(const Endpoint& endpoint, Deadline deadline, int interrupt_fd) {
  KDB_ASSIGN_OR_RETURN(tls_, TlsChannel::Make(fd_, endpoint));
  for (;;) {
    Transfer t = tls_->Handshake();
    if (t.kind == Transfer::Kind::kDone) return Status::Ok();
    if (t.kind == Transfer::Kind::kFailed) return std::move(t.status);
    if (t.kind == Transfer::Kind::kEnd) return Broken("TLS handshake", ECONNRESET);
    if (const int error = WaitFor(fd_, t.events, deadline, interrupt_fd); error != 0) {
      return error == ETIMEDOUT ? Status(ErrorCode::kTimeout, "timeout in the TLS handshake")
                                : Broken("TLS handshake", error);
    }
  }
}

Transfer Socket::TryWrite(std::string_view bytes) {
  if (tls_ != nullptr) return tls_->Write(bytes);
  ssize_t n = 0;
  do {
    n = send(fd_, bytes.data(), bytes.size(), MSG_NOSIGNAL);
  } while (n < 0 && errno == EINTR);
  if (n >= 0) return {Transfer::Kind::kDone, static_cast<size_t>(n)};
  if (errno == EAGAIN || errno == EWOULDBLOCK) return {Transfer::Kind::kWait, 0, POLLOUT};
  return {Transfer::Kind::kFailed, 0, 0, Broken("cannot send", errno)};
}

Transfer Socket::TryRead(char* buffer, size_t size) {
  if (tls_ != nullptr) return tls_->Read(buffer, size);
  ssize_t n = 0;
  do {
    n = recv(fd_, buffer, size, 0);
  } while (n < 0 && errno == EINTR);
  if (n > 0) return {Transfer::Kind::kDone, static_cast<size_t>(n)};
  if (n == 0) return {Transfer::Kind::kEnd};
  if (errno == EAGAIN || errno == EWOULDBLOCK) return {Transfer::Kind::kWait, 0, POLLIN};
  return {Transfer::Kind::kFailed, 0, 0, Broken("cannot receive", errno)};
}

Status Socket::Write(std::string_view bytes, Deadline deadline, int interrupt_fd) {
  while (!bytes.empty()) {
    Transfer t = TryWrite(bytes);
    if (t.kind == Transfer::Kind::kFailed) return std::move(t.status);
    if (t.kind == Transfer::Kind::kEnd) return Broken("cannot send", EPIPE);
    if (t.kind == Transfer::Kind::kDone) {
      bytes.remove_prefix(t.bytes);
      continue;
    }
    if (const int error = WaitFor(fd_, t.events, deadline, interrupt_fd); error == ETIMEDOUT) {
      return {ErrorCode::kTimeout, "timeout while sending"};
    } else if (error != 0) {
      return Broken("cannot send", error);
    }
  }
  return Status::Ok();
}

Result<Socket::Arrival> Socket::Read(char* buffer, size_t size, Deadline deadline,
                                     int interrupt_fd) {
  // TLS may hold bytes that the socket no longer shows, so it is asked before any wait.
  short awaited = tls_ == nullptr && IsOpen() ? POLLIN : 0;  // NOLINT(google-runtime-int): poll's
  for (;;) {
    pollfd entries[2] = {{fd_, awaited, 0}, {interrupt_fd, POLLIN, 0}};
    const int ready = poll(entries, 2, awaited == 0 ? 0 : Milliseconds(deadline));
    if (ready < 0 && errno == EINTR) continue;
    if (ready < 0) return Broken("cannot wait", errno);
    // A stream that never pauses must not hide an interruption.
    if (entries[1].revents != 0) return Arrival{Arrival::Kind::kInterrupted};
    if (ready == 0 && awaited != 0) return Arrival{Arrival::Kind::kTimeout};
    Transfer t = TryRead(buffer, size);
    if (t.kind == Transfer::Kind::kDone) return Arrival{Arrival::Kind::kData, t.bytes};
    if (t.kind == Transfer::Kind::kEnd) return Arrival{Arrival::Kind::kEnd};
    if (t.kind == Transfer::Kind::kFailed) return std::move(t.status);
    awaited = t.events;
  }
}

bool Socket::IsStale() {
  if (tls_ != nullptr) return !tls_->IsQuiet();
  char byte;
  const ssize_t n = recv(fd_, &byte, 1, MSG_PEEK | MSG_DONTWAIT);
  return !(n < 0 && (errno == EAGAIN || errno == EWOULDBLOCK));
}

void Socket::LimitDelivery(std::chrono::milliseconds time) {
  const auto millis = static_cast<unsigned>(time.count());
  setsockopt(fd_, IPPROTO_TCP, TCP_USER_TIMEOUT, &millis, sizeof millis);
  // Probes count as sent bytes, so a connection that only waits fails too, a minute later.
  const int on = 1, seconds = 30;
  setsockopt(fd_, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof on);
  setsockopt(fd_, IPPROTO_TCP, TCP_KEEPIDLE, &seconds, sizeof seconds);
  setsockopt(fd_, IPPROTO_TCP, TCP_KEEPINTVL, &seconds, sizeof seconds);
}

void Socket::EndSending() { shutdown(fd_, SHUT_WR); }

std::pair<int, ssl_st*> Socket::Release() {
  const std::unique_ptr<TlsChannel> tls = std::move(tls_);
  return {std::exchange(fd_, -1), tls != nullptr ? tls->Release() : nullptr};
}

void Socket::Close() {
  if (tls_ != nullptr) tls_->SendCloseNotify();
  tls_.reset();
  if (fd_ >= 0) close(fd_);
  fd_ = -1;
}

}  // namespace kalamdb::client
