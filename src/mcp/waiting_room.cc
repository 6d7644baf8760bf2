#include "mcp/waiting_room.h"

#include <sys/socket.h>

#include <algorithm>

namespace kalamdb::mcp {

void WaitingRoom::Enter(int fd, std::string network) {
  const std::lock_guard lock(mutex_);
  entries_.push_back({fd, std::move(network)});
  if (entries_.size() <= most_) return;
  const auto evicted = std::ranges::max_element(entries_, {}, [this](const Entry& entry) {
    return std::ranges::count(entries_, entry.network, &Entry::network);
  });
  shutdown(evicted->fd, SHUT_RD);
  entries_.erase(evicted);
}

bool WaitingRoom::Leave(int fd) {
  const std::lock_guard lock(mutex_);
  return std::erase_if(entries_, [fd](const Entry& entry) { return entry.fd == fd; }) != 0;
}

}  // namespace kalamdb::mcp
