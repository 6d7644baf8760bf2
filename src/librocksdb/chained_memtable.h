// A memtable for keys that are amended again and again (storage/block.h). The search for a place in
// the skip list is half of what a row with a full-text index costs the commit thread. Here only the
// first amendment of a key goes into the skip list. A hash table finds it again, and the next ones
// are chained to it. Readers see the same entries in the same order as in a plain skip list.
//
// One thread writes at a time; any number read meanwhile, without locks.
#pragma once

#include <rocksdb/memtablerep.h>

#include <cstddef>
#include <memory>

namespace kalamdb::storage {

// `list`: an empty skip list in `order`. It and the result take their memory from `allocator`: the
// hash table takes `hash_bytes` of it with the first amendment.
std::unique_ptr<rocksdb::MemTableRep> NewChainedMemtable(
    std::unique_ptr<rocksdb::MemTableRep> list, const rocksdb::MemTableRep::KeyComparator& order,
    rocksdb::Allocator* allocator, size_t hash_bytes);

}  // namespace kalamdb::storage
