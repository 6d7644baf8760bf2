// An entry of a memtable, in a form that RocksDB's interface freezes:
//
//   varint    length of the next part
//   bytes     key with its version (internal_key.h)
//   varint    length of the value
//   bytes     value
#pragma once

#include <rocksdb/memtablerep.h>

#include <cstdint>
#include <string_view>

#include "librocksdb/internal_key.h"

namespace kalamdb::storage {

class MemtableEntry {
 public:
  explicit MemtableEntry(const char* entry) : internal_key_(Counted(entry)) {}

  // The key with its trailer.
  [[nodiscard]] rocksdb::Slice internal_key() const { return internal_key_; }
  [[nodiscard]] std::string_view key() const { return parsed().key(); }
  [[nodiscard]] bool is_amendment() const { return parsed().kind() == InternalKey::kMerge; }
  [[nodiscard]] const char* end() const {
    const rocksdb::Slice value = Counted(internal_key_.data() + internal_key_.size());
    return value.data() + value.size();
  }

 private:
  [[nodiscard]] InternalKey parsed() const { return InternalKey(internal_key_.ToStringView()); }
  static rocksdb::Slice Counted(const char* at) {
    const auto size = static_cast<uint8_t>(*at);
    return size < 0x80 ? rocksdb::Slice(at + 1, size) : rocksdb::GetLengthPrefixedSlice(at);
  }

  rocksdb::Slice internal_key_;
};

// A LookupKey, whose class is private, begins with a pointer to its key in the form of an entry.
inline const char* SoughtEntry(const rocksdb::LookupKey& key) {
  return *reinterpret_cast<const char* const*>(&key);
}

// A memtable's arena does not align what it gives. Pointers and words there need this.
inline constexpr size_t kArenaAlignment = alignof(void*);
inline void* AlignedInArena(const char* at) {
  return const_cast<char*>(at) + (-reinterpret_cast<uintptr_t>(at) & (kArenaAlignment - 1));
}

}  // namespace kalamdb::storage
