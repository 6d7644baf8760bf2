// The share that one request or session holds of the memory budget of all connections.
#pragma once

#include <algorithm>
#include <cstddef>
#include <memory>
#include <utility>

#include "base/memory_budget.h"

namespace kalamdb {

struct MemorySource {
  std::shared_ptr<MemoryBudget> all;
  // Bounds one client's shares together; null: the client is trusted. A share counts here with at
  // most a third, so that one request of any size fits, also if it has two shares.
  std::shared_ptr<MemoryBudget> part;
};

// The destructor gives the share back. One thread at a time.
class MemoryShare {
 public:
  MemoryShare() = default;
  MemoryShare(MemoryShare&& other) noexcept
      : source_(std::move(other.source_)), bytes_(std::exchange(other.bytes_, 0)) {}
  MemoryShare& operator=(MemoryShare&& other) noexcept {
    std::swap(source_, other.source_);
    std::swap(bytes_, other.bytes_);
    return *this;
  }
  ~MemoryShare() { Shrink(0); }

  [[nodiscard]] size_t bytes() const { return bytes_; }
  // False: too much would be held; the share stays as it was. A share that holds something stays
  // with its source.
  [[nodiscard]] bool Resize(const MemorySource& source, size_t bytes) {
    if (bytes_ == 0) source_ = source;
    return bytes > bytes_ ? Grow(bytes) : Shrink(bytes);
  }
  [[nodiscard]] bool Resize(const std::shared_ptr<MemoryBudget>& budget, size_t bytes) {
    if (bytes_ == 0) source_ = {budget, nullptr};
    return bytes > bytes_ ? Grow(bytes) : Shrink(bytes);
  }

 private:
  static constexpr size_t kLargeBytes = 64 << 10;

  // The last quarter of a budget is for shares that need little.
  static uint64_t Reserved(const MemoryBudget& budget, size_t bytes) {
    return bytes > kLargeBytes ? budget.limit() / 4 : 0;
  }
  [[nodiscard]] uint64_t InPart(size_t bytes) const {
    return std::min<uint64_t>(bytes, source_.part->limit() / 3);
  }

  bool Grow(size_t bytes) {
    MemoryBudget &all = *source_.all, *const part = source_.part.get();
    // The last sixteenth is for trusted clients, so that an administrator can always act.
    const uint64_t for_trusted = part == nullptr ? 0 : all.limit() / 16;
    if (!all.Take(bytes - bytes_, std::max(Reserved(all, bytes), for_trusted))) return false;
    const uint64_t more = part == nullptr ? 0 : InPart(bytes) - InPart(bytes_);
    if (more != 0 && !part->Take(more, Reserved(*part, bytes))) {
      all.Give(bytes - bytes_);
      return false;
    }
    bytes_ = bytes;
    return true;
  }
  bool Shrink(size_t bytes) {
    if (bytes == bytes_) return true;
    source_.all->Give(bytes_ - bytes);
    if (source_.part != nullptr) source_.part->Give(InPart(bytes_) - InPart(bytes));
    bytes_ = bytes;
    return true;
  }

  MemorySource source_;  // answers may outlive the server
  size_t bytes_ = 0;
};

}  // namespace kalamdb
