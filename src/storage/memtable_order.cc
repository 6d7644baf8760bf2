// An entry of a memtable begins with its internal key, in a form that RocksDB's interface freezes:
//
//   varint    length of the next two parts
//   bytes     key
//   8 bytes   sequence number << 8 | kind of write, little-endian
#include "storage/memtable_order.h"

#include <algorithm>

#include "base/bytes.h"

namespace kalamdb::storage {
namespace {

constexpr size_t kTrailerBytes = 8;

class EntryOrder final : public rocksdb::MemTableRep::KeyComparator {
 public:
  rocksdb::Slice decode_key(const char* entry) const override {
    const auto size = static_cast<uint8_t>(*entry);
    return size < 0x80 ? rocksdb::Slice(entry + 1, size) : KeyComparator::decode_key(entry);
  }
  int operator()(const char* a, const char* b) const override {
    return Compare(decode_key(a), decode_key(b));
  }
  int operator()(const char* a, const rocksdb::Slice& b) const override {
    return Compare(decode_key(a), b);
  }

 private:
  static int Compare(const rocksdb::Slice& a, const rocksdb::Slice& b) {
    const size_t common = std::min(a.size(), b.size()) - kTrailerBytes;
    for (size_t at = 0; at < common; at += 8) {
      // The last word may reach into the trailer. A difference there does not count.
      const uint64_t x = LoadBigEndian64(a.data() + at), y = LoadBigEndian64(b.data() + at);
      if (x == y) continue;
      if (at + static_cast<size_t>(__builtin_clzll(x ^ y)) / 8 < common) return x < y ? -1 : 1;
    }
    if (a.size() != b.size()) return a.size() < b.size() ? -1 : 1;
    const uint64_t x = LoadFixed<uint64_t>(a.data() + common) >> 8;
    const uint64_t y = LoadFixed<uint64_t>(b.data() + common) >> 8;
    return x > y ? -1 : x < y;
  }
};

class OrderedSkipLists final : public rocksdb::SkipListFactory {
 public:
  using SkipListFactory::CreateMemTableRep;
  rocksdb::MemTableRep* CreateMemTableRep(const rocksdb::MemTableRep::KeyComparator&,
                                          rocksdb::Allocator* allocator,
                                          const rocksdb::SliceTransform* prefixes,
                                          rocksdb::Logger* log) override {
    return SkipListFactory::CreateMemTableRep(order_, allocator, prefixes, log);
  }

 private:
  EntryOrder order_;  // RocksDB keeps the factory as long as its memtables
};

}  // namespace

std::shared_ptr<rocksdb::MemTableRepFactory> NewMemtableFactory() {
  return std::make_shared<OrderedSkipLists>();
}

}  // namespace kalamdb::storage
