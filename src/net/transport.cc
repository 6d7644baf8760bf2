#include "net/transport.h"

#include <sys/socket.h>

#include <cerrno>

namespace kalamdb::net {

ssize_t Transport::Receive(char* buffer, size_t size, bool* more) {
  if (tls_) return tls_->Receive(buffer, size, more);
  for (;;) {
    const ssize_t n = ::recv(fd(), buffer, size, MSG_DONTWAIT);
    // A short read has emptied the socket, and what comes later is a new edge.
    *more = n == static_cast<ssize_t>(size);
    if (n > 0) return n;
    if (n == 0) return -1;
    if (errno == EINTR) continue;
    return errno == EAGAIN || errno == EWOULDBLOCK ? 0 : -2;
  }
}

ssize_t Transport::Send(const iovec* pieces, size_t count) {
  if (tls_) return tls_->Send(pieces, count);
  msghdr message{};
  message.msg_iov = const_cast<iovec*>(pieces);
  message.msg_iovlen = count;
  for (;;) {
    constexpr int kFlags = MSG_NOSIGNAL | MSG_DONTWAIT;
    // send spares the kernel the copies of the message and of its vector.
    const ssize_t n = count == 1 ? ::send(fd(), pieces->iov_base, pieces->iov_len, kFlags)
                                 : ::sendmsg(fd(), &message, kFlags);
    if (n >= 0) return n;
    if (errno == EINTR) continue;
    return errno == EAGAIN || errno == EWOULDBLOCK ? 0 : -1;
  }
}

void Transport::EndSending() {
  if (tls_) tls_->EndSending();
  ::shutdown(fd(), SHUT_WR);
}

void Transport::Close() {
  if (tls_) tls_->EndSending();
  tls_.reset();
  socket_.Close();
}

}  // namespace kalamdb::net
