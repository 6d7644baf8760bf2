// The memory of requests that are arriving or wait for their answer, and each client's part of it.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "base/ids.h"
#include "base/memory_share.h"
#include "net/client_address.h"

namespace kalamdb::server {

// A client that sends slowly holds memory for long. So an account with the role `user` gets a
// quarter of it, and so does an address without an account. Thread-safe.
class RequestMemory {
 public:
  explicit RequestMemory(std::shared_ptr<MemoryBudget> all);

  [[nodiscard]] MemorySource OfAccount(std::string_view user, Role role) const;
  [[nodiscard]] MemorySource OfAddress(const IpAddress& address) const;

 private:
  struct Parts;
  [[nodiscard]] MemorySource Of(std::string client) const;

  const std::shared_ptr<MemoryBudget> all_;
  const std::shared_ptr<Parts> parts_;  // answers may outlive the server
};

}  // namespace kalamdb::server
