// An entry of a memtable, in a form that RocksDB's interface freezes:
//
//   varint    length of the next two parts
//   bytes     key
//   8 bytes   sequence number << 8 | kind of write, little-endian
//   varint    length of the value
//   bytes     value
#pragma once

#include <rocksdb/memtablerep.h>

#include <cstdint>
#include <string_view>

namespace kalamdb::storage {

class MemtableEntry {
 public:
  static constexpr size_t kTrailerBytes = 8;

  explicit MemtableEntry(const char* entry) : internal_key_(Counted(entry)) {}

  // The key with its trailer.
  [[nodiscard]] rocksdb::Slice internal_key() const { return internal_key_; }
  [[nodiscard]] std::string_view key() const {
    return {internal_key_.data(), internal_key_.size() - kTrailerBytes};
  }
  [[nodiscard]] bool is_amendment() const { return internal_key_[key().size()] == kMerge; }
  [[nodiscard]] const char* end() const {
    const rocksdb::Slice value = Counted(internal_key_.data() + internal_key_.size());
    return value.data() + value.size();
  }

 private:
  static constexpr char kMerge = 2;  // as in RocksDB's logs and files

  static rocksdb::Slice Counted(const char* at) {
    const auto size = static_cast<uint8_t>(*at);
    return size < 0x80 ? rocksdb::Slice(at + 1, size) : rocksdb::GetLengthPrefixedSlice(at);
  }

  rocksdb::Slice internal_key_;
};

}  // namespace kalamdb::storage
