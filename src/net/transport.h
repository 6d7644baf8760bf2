// Carries the bytes of a connection over its socket, plain or encrypted.
#pragma once

#include <sys/types.h>
#include <sys/uio.h>

#include <memory>
#include <utility>

#include "net/socket.h"
#include "net/tls.h"

namespace kalamdb::net {

class Transport {
 public:
  // `tls` null: no encryption.
  explicit Transport(Socket socket, std::unique_ptr<TlsSession> tls = nullptr)
      : socket_(std::move(socket)), tls_(std::move(tls)) {}

  [[nodiscard]] int fd() const { return socket_.fd(); }
  void Encrypt(std::unique_ptr<TlsSession> tls) { tls_ = std::move(tls); }
  [[nodiscard]] bool encrypted() const { return tls_ != nullptr; }
  // The next call may compute for a millisecond.
  [[nodiscard]] bool shaking_hands() const { return tls_ && tls_->shaking_hands(); }

  // Bytes read, 0 when nothing is there now, -1 at the end, -2 on errors. `more`: another call may
  // find something without a new edge.
  ssize_t Receive(char* buffer, size_t size, bool* more);
  // Bytes taken, less than there are when the socket is full; -1: it is broken.
  ssize_t Send(const iovec* pieces, size_t count);
  // The peer learns that nothing more comes; it can still send.
  void EndSending();
  void Close();

 private:
  Socket socket_;
  std::unique_ptr<TlsSession> tls_;  // on socket_
};

}  // namespace kalamdb::net
