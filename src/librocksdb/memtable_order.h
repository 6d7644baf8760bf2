// RocksDB's skip list with a faster comparison of its entries. The order is RocksDB's own: keys
// bytewise, and the versions of one key newest first. RocksDB reaches memcmp through two virtual
// calls and a thread-local counter, which is most of the time that a write spends in a memtable.
#pragma once

#include <rocksdb/memtablerep.h>

#include <memory>

namespace kalamdb::storage {

// What a memtable has beside its skip list: at most one of these.
struct MemtableExtras {
  size_t hash_bytes = 0;    // chained_memtable.h, for a family that takes amendments
  size_t filter_bytes = 0;  // filtered_memtable.h
};

// Only for column families with the default comparator, and for one writer at a time.
std::shared_ptr<rocksdb::MemTableRepFactory> NewMemtableFactory(MemtableExtras extras);

}  // namespace kalamdb::storage
