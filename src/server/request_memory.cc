#include "server/request_memory.h"

namespace kalamdb::server {

std::string ClientKey(std::string_view user, const IpAddress& address) {
  return user.empty() ? address.Network().ToString() : "account " + std::string(user);
}

MemoryShare RequestMemory::ShareFor(std::string_view user, Role role, const IpAddress& address) {
  std::string key = ClientKey(user, address);
  const std::lock_guard lock(mutex_);
  if (clients_.size() >= sweep_at_) {
    std::erase_if(clients_, [](const auto& entry) { return entry.second.expired(); });
    sweep_at_ = 2 * clients_.size() + 16;
  }
  std::weak_ptr<ClientMemory>& entry = clients_[std::move(key)];
  std::shared_ptr<ClientMemory> client = entry.lock();
  if (client == nullptr) entry = client = std::make_shared<ClientMemory>(IsTrusted(role));
  return MemoryShare(all_, std::move(client));
}

}  // namespace kalamdb::server
