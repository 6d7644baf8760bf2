// What one I/O thread sleeps on: epoll, edge-triggered, and a way to be woken.
//
// A descriptor is registered once, for all events, and needs no further system call. An edge comes
// only when something changes, so the receiver must remember it until recv or send return EAGAIN.
#pragma once

#include <atomic>
#include <cstdint>

#include "net/socket.h"

namespace kalamdb::net {

class Pollable {
 public:
  // `events`: the current EPOLLIN, EPOLLOUT, EPOLLRDHUP, EPOLLHUP and EPOLLERR. The object must
  // outlive the Wait during which its descriptor was closed, because a Wait hands out all of its
  // events.
  virtual void OnEvents(uint32_t events) = 0;

 protected:
  ~Pollable() = default;
};

class Poller {
 public:
  Poller();  // without descriptors: ok() is false
  [[nodiscard]] bool ok() const { return epoll_.open() && event_.open(); }

  // False: out of memory or of watches; nothing is registered. Closing `fd` ends the registration.
  [[nodiscard]] bool Add(int fd, Pollable* pollable);
  // Sends events to `pollable` from now on. The current state is reported again.
  [[nodiscard]] bool Hand(int fd, Pollable* pollable);
  // For a descriptor that stays open.
  void Remove(int fd);

  // Call it before the last check for work from other threads: any later Wake ends the next Wait.
  void AnnounceWait() { asleep_.store(true); }
  // Sleeps until an event, a Wake or `millis` (-1: for ever), and hands the events out.
  void Wait(int millis);
  // Any thread.
  void Wake();

 private:
  Socket epoll_, event_;
  std::atomic<bool> asleep_{false};
};

}  // namespace kalamdb::net
