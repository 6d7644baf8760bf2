// A memtable with a Bloom filter, so that a look-up of a key that it lacks searches no skip list.
//
// RocksDB's own filter takes its memory when a memtable is made, and so in every idle server.
#pragma once

#include <rocksdb/memtablerep.h>

#include <memory>

namespace kalamdb::storage {

// Wraps `list`, into which one thread inserts at a time. Once it has more than a few entries, the
// filter takes `filter_bytes` from `allocator`.
std::unique_ptr<rocksdb::MemTableRep> NewFilteredMemtable(
    std::unique_ptr<rocksdb::MemTableRep> list, rocksdb::Allocator* allocator, size_t filter_bytes);

}  // namespace kalamdb::storage
