// A key with its version, as RocksDB has it in memtables and table files.
//
//   bytes     key
//   8 bytes   sequence number << 8 | kind of write, little-endian
#pragma once

#include <algorithm>
#include <cstdint>
#include <string_view>

#include "base/bytes.h"

namespace kalamdb::storage {

// As std::string_view::compare. Keys are short, so a call of memcmp would cost more than the work.
inline int CompareKeys(std::string_view a, std::string_view b) {
  constexpr size_t kWordBytes = sizeof(uint64_t);
  const size_t common = std::min(a.size(), b.size());
  if (common < kWordBytes) return a.compare(b);
  const size_t last = common - kWordBytes;  // this word may overlap the one before it
  size_t at = 0;
  while (at < last && LoadFixed<uint64_t>(a.data() + at) == LoadFixed<uint64_t>(b.data() + at)) {
    at += kWordBytes;
  }
  at = std::min(at, last);
  const uint64_t x = LoadBigEndian64(a.data() + at), y = LoadBigEndian64(b.data() + at);
  if (x != y) return (x > y) - (x < y);
  return (a.size() > b.size()) - (a.size() < b.size());
}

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
