// An epoll set is readable when one of its members is: that makes one descriptor of several.
#include "mcp/signal.h"

#include <poll.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <cstring>

namespace kalamdb::mcp {
namespace {

Status CannotWait() {
  return {ErrorCode::kUnavailable, std::string("cannot wait: ") + std::strerror(errno)};
}

Status AddToSet(int set, int fd, uint32_t events) {
  epoll_event event{};
  event.events = events;
  return epoll_ctl(set, EPOLL_CTL_ADD, fd, &event) == 0 ? Status() : CannotWait();
}

}  // namespace

Result<std::unique_ptr<Signal>> Signal::Make() {
  std::unique_ptr<Signal> signal(
      new Signal(eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK), epoll_create1(EPOLL_CLOEXEC)));
  if (!signal->event_.open() || !signal->any_.open()) return CannotWait();
  KDB_RETURN_IF_ERROR(signal->RaiseWith(signal->event_.fd()));
  return signal;
}

bool Signal::raised() const { return !PauseUntil(client::Clock::now(), any_.fd()); }

void Signal::Raise() const { eventfd_write(event_.fd(), 1); }

void Signal::Clear() const {
  eventfd_t count = 0;
  eventfd_read(event_.fd(), &count);
}

Status Signal::RaiseWith(int fd) const { return AddToSet(any_.fd(), fd, EPOLLIN); }

Status Signal::RaiseAtHangUp(int socket) const { return AddToSet(any_.fd(), socket, EPOLLRDHUP); }

Awaited Await(int first, int second, client::Deadline deadline) {
  pollfd entries[2] = {{first, POLLIN, 0}, {second, POLLIN, 0}};
  for (;;) {
    const int64_t left =
        std::chrono::ceil<std::chrono::milliseconds>(deadline - client::Clock::now()).count();
    if (poll(entries, 2, static_cast<int>(std::clamp<int64_t>(left, 0, INT_MAX))) > 0) {
      return entries[0].revents != 0 ? Awaited::kFirst : Awaited::kSecond;
    }
    if (client::Clock::now() >= deadline) return Awaited::kDeadline;
  }
}

}  // namespace kalamdb::mcp
