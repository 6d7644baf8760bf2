// A TCP connection with deadlines, with TLS inside when the endpoint asks for it. Owns its
// descriptor; not for two threads at once.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string_view>
#include <utility>

#include "base/status.h"
#include "client/endpoint.h"
#include "client/timeouts.h"
#include "client/tls.h"

namespace kalamdb::client {

class Socket {
 public:
  struct Arrival {
    enum class Kind { kData, kEnd, kTimeout, kInterrupted };
    Kind kind;
    size_t bytes = 0;  // of kData
  };

  Socket() = default;
  ~Socket() { Close(); }
  Socket(Socket&& other) noexcept : fd_(other.fd_), tls_(std::move(other.tls_)) { other.fd_ = -1; }
  Socket& operator=(Socket&& other) noexcept;
  Socket(const Socket&) = delete;
  Socket& operator=(const Socket&) = delete;

  // Tries every address of the host until one answers; a TLS handshake counts for the timeout.
  // Error messages are meant for people. kUnavailable and kTimeout are network errors. kExecution
  // is an error that a retry does not fix, such as an invalid certificate. kInvalidOperation means
  // that `interrupt_fd` became readable, as it does in Write. `inspect` gets the server's
  // certificate, even a refused one.
  static Result<Socket> Connect(const Endpoint& endpoint, std::chrono::milliseconds timeout,
                                int interrupt_fd = -1,
                                const std::function<void(x509_st*)>& inspect = {});

  // Takes over a non-blocking descriptor that accept() returned.
  static Socket Adopt(int fd) { return Socket(fd); }

  Status Write(std::string_view bytes, Deadline deadline, int interrupt_fd = -1);
  // Waits for bytes, the end of the stream, the deadline, or until interrupt_fd (-1: none) is
  // readable.
  Result<Arrival> Read(char* buffer, size_t size, Deadline deadline, int interrupt_fd = -1);
  // True when the peer has closed, or sent what nobody asked for: the connection cannot be used
  // again.
  [[nodiscard]] bool IsStale();
  [[nodiscard]] bool IsOpen() const { return fd_ >= 0; }
  // The connection fails when the peer takes none of the sent bytes for this long.
  void LimitDelivery(std::chrono::milliseconds time);
  // Tells the peer that nothing more is sent. Reading goes on.
  void EndSending();
  void Close();
  // Gives the connection up without closing it. The caller owns the descriptor and its TLS state,
  // which is null for a plain connection.
  [[nodiscard]] std::pair<int, ssl_st*> Release();

 private:
  explicit Socket(int fd) : fd_(fd) {}
  Status StartTls(const Endpoint& endpoint, Deadline deadline, int interrupt_fd);
  Transfer TryWrite(std::string_view bytes);
  Transfer TryRead(char* buffer, size_t size);

  int fd_ = -1;
  std::unique_ptr<TlsChannel> tls_;  // null: plain
};

}  // namespace kalamdb::client
