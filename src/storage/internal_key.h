// A key with its version, as RocksDB has it in memtables and table files. Internal to this room.
//
//   bytes     key
//   8 bytes   sequence number << 8 | kind of write, little-endian
#pragma once

#include <cstdint>
#include <string_view>

#include "base/bytes.h"

namespace kalamdb::storage {

class InternalKey {
 public:
  static constexpr size_t kTrailerBytes = 8;
  // Kinds of writes.
  static constexpr uint8_t kValue = 1, kMerge = 2;

  // `bytes` has at least the trailer.
  explicit InternalKey(std::string_view bytes) : key_(bytes.data(), bytes.size() - kTrailerBytes) {}

  [[nodiscard]] std::string_view key() const { return key_; }
  [[nodiscard]] uint64_t sequence() const { return LoadFixed<uint64_t>(key_.end()) >> 8; }
  [[nodiscard]] uint8_t kind() const { return LoadFixed<uint8_t>(key_.end()); }

 private:
  std::string_view key_;
};

}  // namespace kalamdb::storage
