// Bounds the large rows that one command makes the commit thread read without changing them: rows
// that ON CONFLICT DO NOTHING meets, tombstones that an INSERT replaces, and rows that a FOREIGN
// KEY names. All other writes wait meanwhile.
#pragma once

#include <fmt/format.h>

#include <cstdint>

#include "base/status.h"

namespace kalamdb::shard {

class ReadAllowance {
 public:
  explicit ReadAllowance(uint64_t max_write_bytes) : max_write_bytes_(max_write_bytes) {}

  // At the beginning of a command.
  void Reset() { read_bytes_ = 0; }
  // The first row is always allowed.
  Status Charge(size_t row_bytes) {
    if (row_bytes < kLargeRowBytes) return {};
    if (read_bytes_ / kReadPerWritten > max_write_bytes_) {
      return InvalidOperation(
          fmt::format("The statement or transaction meets or refers to more than {} "
                      "bytes of large rows ({} times execution.max_write_bytes)",
                      kReadPerWritten * max_write_bytes_, kReadPerWritten));
    }
    read_bytes_ += row_bytes;
    return {};
  }

 private:
  // Smaller rows are bounded by the number of a command's writes.
  static constexpr size_t kLargeRowBytes = 64 << 10;
  static constexpr uint64_t kReadPerWritten = 4;

  const uint64_t max_write_bytes_;
  uint64_t read_bytes_ = 0;
};

}  // namespace kalamdb::shard
