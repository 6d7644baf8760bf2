#include "mcp/waiting_room.h"

#include <sys/socket.h>

#include <algorithm>
#include <utility>

namespace kalamdb::mcp {

void WaitingRoom::Enter(int fd, std::string network) {
  const std::lock_guard lock(mutex_);
  entries_.push_back({fd, std::move(network)});
  if (entries_.size() <= most_) return;
  auto evicted = std::ranges::find_if(entries_, [this](const Entry& entry) {
    return std::cmp_greater(std::ranges::count(entries_, entry.network, &Entry::network),
                            most_ / 2);
  });
  if (evicted == entries_.end()) evicted = entries_.begin();
  shutdown(evicted->fd, SHUT_RD);
  entries_.erase(evicted);
}

bool WaitingRoom::Leave(int fd) {
  const std::lock_guard lock(mutex_);
  return std::erase_if(entries_, [fd](const Entry& entry) { return entry.fd == fd; }) != 0;
}

}  // namespace kalamdb::mcp
