// Skips the Bloom filter of the last level for look-ups that are likely to find their key
// (docs/decisions/050-no-filter-for-keys-that-exist.md). Internal to this room.
#pragma once

namespace kalamdb::storage {

// Call it after each look-up in the family of rows, on the thread that made it. While a thread
// keeps finding its keys, RocksDB skips that filter for it.
void NoteLookUp(bool found);

}  // namespace kalamdb::storage
