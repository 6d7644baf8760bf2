#include "server/request_memory.h"

#include <map>
#include <mutex>

namespace kalamdb::server {

// Of the clients that hold memory now.
struct RequestMemory::Parts {
  std::mutex mutex;
  std::map<std::string, std::weak_ptr<MemoryBudget>> by_client;  // under mutex
};

RequestMemory::RequestMemory(std::shared_ptr<MemoryBudget> all)
    : all_(std::move(all)), parts_(std::make_shared<Parts>()) {}

MemorySource RequestMemory::OfAccount(std::string_view user, Role role) const {
  return role >= Role::kService ? MemorySource{all_, nullptr} : Of("account " + std::string(user));
}

MemorySource RequestMemory::OfAddress(const IpAddress& address) const {
  return Of(address.Network().ToString());
}

MemorySource RequestMemory::Of(std::string client) const {
  // The last holder removes the entry, unless a new part has taken its place meanwhile.
  const auto remove = [parts = parts_, client](MemoryBudget* part) {
    delete part;
    const std::lock_guard lock(parts->mutex);
    const auto entry = parts->by_client.find(client);
    if (entry != parts->by_client.end() && entry->second.expired()) parts->by_client.erase(entry);
  };
  // It is made outside the lock, which `remove` takes.
  const std::shared_ptr<MemoryBudget> fresh(new MemoryBudget(all_->limit() / 4), remove);
  const std::lock_guard lock(parts_->mutex);
  std::weak_ptr<MemoryBudget>& entry = parts_->by_client[std::move(client)];
  if (std::shared_ptr<MemoryBudget> known = entry.lock()) return {all_, std::move(known)};
  entry = fresh;
  return {all_, fresh};
}

}  // namespace kalamdb::server
