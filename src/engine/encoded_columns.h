// The columns of a cached plan as a wire has encoded them. For a point read, this text is longer
// than the row, and it is the same in every answer.
#pragma once

#include <atomic>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "binder/context.h"

namespace kalamdb::engine {

// Thread-safe. A plan belongs to one dialect, and so to one wire.
class EncodedColumns {
 public:
  // `columns` outlives it.
  explicit EncodedColumns(const std::vector<query::ResultColumn>& columns) : columns_(columns) {}

  [[nodiscard]] const std::vector<query::ResultColumn>& columns() const { return columns_; }
  // Only the first call runs `encode`.
  std::string_view Text(void (*encode)(std::string*, const std::vector<query::ResultColumn>&)) {
    if (!encoded_.load(std::memory_order_acquire)) {
      const std::lock_guard lock(mutex_);
      if (!encoded_.load(std::memory_order_relaxed)) {
        text_.clear();  // an earlier call may have thrown
        encode(&text_, columns_);
        text_.shrink_to_fit();
        encoded_.store(true, std::memory_order_release);
      }
    }
    return text_;
  }
  // An estimate, which does not change when the text is made.
  [[nodiscard]] size_t memory_bytes() const {
    constexpr size_t kBesideName = 80;
    size_t bytes = sizeof *this;
    for (const query::ResultColumn& column : columns_) bytes += kBesideName + column.name.size();
    return bytes;
  }

 private:
  const std::vector<query::ResultColumn>& columns_;
  std::atomic<bool> encoded_{false};
  std::string text_;
  std::mutex mutex_;
};

}  // namespace kalamdb::engine
