// Decides how one table file is searched when RocksDB looks a key up. RocksDB still chooses the
// files and their order.
#pragma once

#include "librocksdb/point_reader.h"

namespace kalamdb::storage {

// The levels of each family. They fill from the last level upwards, so the last has most rows.
inline constexpr int kLevels = 7;

// Call it after each look-up in the family of rows, on the thread that made it. While a thread
// keeps finding its keys, RocksDB skips the Bloom filter of the last level for it
// (docs/decisions/050-no-filter-for-keys-that-exist.md).
void NoteLookUp(bool found);

// While it lives, `reader` searches each file first for this thread's look-ups. They must be
// look-ups in the reader's store. Null: only RocksDB searches.
class PointReadScope {
 public:
  explicit PointReadScope(PointReader* reader);
  ~PointReadScope();
  PointReadScope(const PointReadScope&) = delete;
  PointReadScope& operator=(const PointReadScope&) = delete;
};

}  // namespace kalamdb::storage
