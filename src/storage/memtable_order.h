// RocksDB's skip list with a faster comparison of its entries. The order is RocksDB's own: keys
// bytewise, and the versions of one key newest first. RocksDB reaches memcmp through two virtual
// calls and a thread-local counter, which is most of the time that a write spends in a memtable.
#pragma once

#include <rocksdb/memtablerep.h>

#include <memory>

namespace kalamdb::storage {

// Only for column families with the default comparator, and for one writer at a time.
// `hash_bytes`: for storage/chained_memtable.h; 0 for a family that takes no amendments.
std::shared_ptr<rocksdb::MemTableRepFactory> NewMemtableFactory(size_t hash_bytes);

}  // namespace kalamdb::storage
