// The share that one request or session holds of the memory budget of all connections.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <memory>
#include <utility>

#include "base/memory_budget.h"

namespace kalamdb {

// What all shares of one client hold together.
struct ClientMemory {
  explicit ClientMemory(bool is_trusted) : trusted(is_trusted) {}
  const bool trusted;
  std::atomic<uint64_t> bytes = 0;
};

// Anybody may fill three quarters of the budget. The rest is for those who hold little, so that one
// client cannot keep the others out. The destructor gives the share back. One thread at a time.
class MemoryShare {
 public:
  MemoryShare() = default;
  // Without `client`, the share is judged by its own size.
  explicit MemoryShare(std::shared_ptr<MemoryBudget> budget,
                       std::shared_ptr<ClientMemory> client = nullptr)
      : budget_(std::move(budget)), client_(std::move(client)) {}
  MemoryShare(MemoryShare&& other) noexcept { *this = std::move(other); }
  MemoryShare& operator=(MemoryShare&& other) noexcept {
    std::swap(budget_, other.budget_);
    std::swap(client_, other.client_);
    std::swap(bytes_, other.bytes_);
    return *this;
  }
  ~MemoryShare() { (void)Resize(0); }

  [[nodiscard]] size_t bytes() const { return bytes_; }
  [[nodiscard]] bool has_budget() const { return budget_ != nullptr; }
  // Of all shares together. Requires has_budget().
  [[nodiscard]] uint64_t limit() const { return budget_->limit(); }
  // Moves the bytes to a new share, and keeps the budget.
  MemoryShare Take() { return std::exchange(*this, MemoryShare(budget_, client_)); }
  // False: all together would hold too much; the share stays as it was.
  [[nodiscard]] bool Resize(size_t bytes) {
    if (bytes > bytes_ && !budget_->Take(bytes - bytes_, Reserved(bytes))) return false;
    if (bytes < bytes_) budget_->Give(bytes_ - bytes);
    if (client_ != nullptr) client_->bytes += bytes - bytes_;  // wraps around when it shrinks
    bytes_ = bytes;
    return true;
  }
  // Likewise. An empty share first moves to `budget`.
  [[nodiscard]] bool Resize(const std::shared_ptr<MemoryBudget>& budget, size_t bytes) {
    if (bytes_ == 0 && budget_ != budget) *this = MemoryShare(budget);
    return Resize(bytes);
  }

 private:
  static constexpr uint64_t kLittleBytes = 64 << 10;

  // What must stay free for others when this share grows to `bytes`.
  [[nodiscard]] uint64_t Reserved(size_t bytes) const {
    const uint64_t limit = budget_->limit();
    if (client_ == nullptr) return bytes > kLittleBytes ? limit / 4 : 0;
    const uint64_t held = client_->bytes + bytes - bytes_;
    // Trusted clients may go further, so that an administrator can always act.
    if (held > std::max(kLittleBytes, limit / 32)) return limit / (client_->trusted ? 8 : 4);
    return client_->trusted ? 0 : limit / 16;
  }

  std::shared_ptr<MemoryBudget> budget_;  // answers may outlive the server
  std::shared_ptr<ClientMemory> client_;
  size_t bytes_ = 0;
};

}  // namespace kalamdb
