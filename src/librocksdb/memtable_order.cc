#include "librocksdb/memtable_order.h"

#include "librocksdb/chained_memtable.h"
#include "librocksdb/filtered_memtable.h"
#include "librocksdb/internal_key.h"
#include "librocksdb/memtable_entry.h"

namespace kalamdb::storage {
namespace {

class EntryOrder final : public rocksdb::MemTableRep::KeyComparator {
 public:
  rocksdb::Slice decode_key(const char* entry) const override {
    return MemtableEntry(entry).internal_key();
  }
  int operator()(const char* a, const char* b) const override {
    return Compare(decode_key(a), decode_key(b));
  }
  int operator()(const char* a, const rocksdb::Slice& b) const override {
    return Compare(decode_key(a), b);
  }

 private:
  static int Compare(const rocksdb::Slice& a, const rocksdb::Slice& b) {
    const InternalKey first(a.ToStringView()), second(b.ToStringView());
    if (const int order = CompareKeys(first.key(), second.key()); order != 0) return order;
    const uint64_t x = first.sequence(), y = second.sequence();
    return x > y ? -1 : x < y;
  }
};

class OrderedSkipLists final : public rocksdb::SkipListFactory {
 public:
  explicit OrderedSkipLists(MemtableExtras extras) : extras_(extras) {}

  bool IsInsertConcurrentlySupported() const override { return false; }
  bool CanHandleDuplicatedKey() const override { return false; }
  using SkipListFactory::CreateMemTableRep;
  rocksdb::MemTableRep* CreateMemTableRep(const rocksdb::MemTableRep::KeyComparator&,
                                          rocksdb::Allocator* allocator,
                                          const rocksdb::SliceTransform* prefixes,
                                          rocksdb::Logger* log) override {
    std::unique_ptr<rocksdb::MemTableRep> list(
        SkipListFactory::CreateMemTableRep(order_, allocator, prefixes, log));
    if (extras_.hash_bytes != 0) {
      list = NewChainedMemtable(std::move(list), order_, allocator, extras_.hash_bytes);
    } else if (extras_.filter_bytes != 0) {
      list = NewFilteredMemtable(std::move(list), allocator, extras_.filter_bytes);
    }
    return list.release();
  }

 private:
  const MemtableExtras extras_;
  EntryOrder order_;  // RocksDB keeps the factory as long as its memtables
};

}  // namespace

std::shared_ptr<rocksdb::MemTableRepFactory> NewMemtableFactory(MemtableExtras extras) {
  return std::make_shared<OrderedSkipLists>(extras);
}

}  // namespace kalamdb::storage
