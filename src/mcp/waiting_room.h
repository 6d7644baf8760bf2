// The connections that have not sent their first request yet. When there are too many, the one
// that has waited longest must go, so silent connections cannot keep a new caller out.
#pragma once

#include <list>
#include <mutex>
#include <string>

namespace kalamdb::mcp {

// Thread-safe. A connection leaves before its descriptor is closed.
class WaitingRoom {
 public:
  explicit WaitingRoom(size_t most) : most_(most) {}

  // If the room is full, this evicts the oldest connection of a network that fills more than half
  // of it, or else the oldest of all. That connection then reads the end of its input, and can still write.
  void Enter(int fd, std::string network);
  // False: the connection was evicted, or has left before.
  bool Leave(int fd);

 private:
  struct Entry {
    int fd;
    std::string network;
  };

  const size_t most_;
  std::mutex mutex_;
  std::list<Entry> entries_;  // the oldest first
};

}  // namespace kalamdb::mcp
