// How one thread tells others to wake up or to stop. Everything that waits here waits in poll(), so
// a signal is a descriptor that becomes readable.
#pragma once

#include <memory>

#include "base/descriptors.h"
#include "base/status.h"
#include "client/timeouts.h"

namespace kalamdb::mcp {

// Thread-safe.
class Signal {
 public:
  // kUnavailable when the process has no descriptors left.
  static Result<std::unique_ptr<Signal>> Make();

  // Readable from Raise() until Clear().
  [[nodiscard]] int fd() const { return any_.fd(); }
  [[nodiscard]] bool raised() const;
  void Raise() const;
  void Clear() const;
  // It also counts as raised while `fd` is readable, or once the peer of `socket` has hung up.
  Status RaiseWith(int fd) const;
  Status RaiseAtHangUp(int socket) const;

 private:
  Signal(int event, int any) : event_(event), any_(any) {}

  const FileDescriptor event_;  // an eventfd
  const FileDescriptor any_;    // an epoll set: the eventfd, and what was added
};

enum class Awaited { kFirst, kSecond, kDeadline };
// Waits until one of the descriptors is readable; the first wins. -1 is never readable.
Awaited Await(int first, int second, client::Deadline deadline);

// Waits until the deadline. False when `stop` became readable before.
inline bool PauseUntil(client::Deadline deadline, int stop) {
  return Await(stop, -1, deadline) == Awaited::kDeadline;
}

}  // namespace kalamdb::mcp
