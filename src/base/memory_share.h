// The share that one request or session holds of the memory budget of all connections.
#pragma once

#include <cstddef>
#include <memory>
#include <utility>

#include "base/memory_budget.h"

namespace kalamdb {

// The destructor gives the share back. One thread at a time.
class MemoryShare {
 public:
  MemoryShare() = default;
  MemoryShare(MemoryShare&& other) noexcept
      : budget_(std::move(other.budget_)), bytes_(std::exchange(other.bytes_, 0)) {}
  MemoryShare& operator=(MemoryShare&& other) noexcept {
    std::swap(budget_, other.budget_);
    std::swap(bytes_, other.bytes_);
    return *this;
  }
  ~MemoryShare() {
    if (bytes_ != 0) budget_->Give(bytes_);
  }

  [[nodiscard]] size_t bytes() const { return bytes_; }
  // False: all requests together would hold too much; the share stays as it was. `budget` is the
  // same each time.
  [[nodiscard]] bool Resize(const std::shared_ptr<MemoryBudget>& budget, size_t bytes) {
    if (bytes > bytes_) {
      // The last quarter is for requests that need little.
      const uint64_t reserved = bytes > kLargeBytes ? budget->limit() - budget->limit() / 4 * 3 : 0;
      if (!budget->Take(bytes - bytes_, reserved)) return false;
    } else if (bytes < bytes_) {
      budget->Give(bytes_ - bytes);
    }
    if (budget_ == nullptr) budget_ = budget;
    bytes_ = bytes;
    return true;
  }

 private:
  static constexpr size_t kLargeBytes = 64 << 10;

  std::shared_ptr<MemoryBudget> budget_;  // answers may outlive the server
  size_t bytes_ = 0;
};

}  // namespace kalamdb
