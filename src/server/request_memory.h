// The memory of requests that are arriving or wait for their answer, counted by client.
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>

#include "base/ids.h"
#include "base/memory_share.h"
#include "net/client_address.h"

namespace kalamdb::server {

inline constexpr char kNoRequestMemory[] = "Too many large requests at once; try again";

// The name under which a client's use of memory and threads is counted: its account, or its network
// if `user` is empty.
std::string ClientKey(std::string_view user, const IpAddress& address);

// Thread-safe.
class RequestMemory {
 public:
  explicit RequestMemory(std::shared_ptr<MemoryBudget> all) : all_(std::move(all)) {}

  // An empty share of the account, or of the address if `user` is empty.
  MemoryShare ShareFor(std::string_view user, Role role, const IpAddress& address = {});
  MemoryShare ShareFor(const IpAddress& address) { return ShareFor({}, Role::kAnonymous, address); }

 private:
  const std::shared_ptr<MemoryBudget> all_;
  std::mutex mutex_;
  // --- under mutex_
  std::map<std::string, std::weak_ptr<ClientMemory>> clients_;
  size_t sweep_at_ = 0;  // the size at which clients without a share are dropped
};

}  // namespace kalamdb::server
