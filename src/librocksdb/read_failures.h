// Notices the reads of table files that fail while an iterator is made or moves.
//
// RocksDB 7.8 forgets the error when its iterator steps into the next file of a level, or over keys
// of a deleted range. It then goes on without the rest of that level and reports success: a scan
// would lack rows, or show deleted ones.
#pragma once

#include <rocksdb/status.h>

namespace kalamdb::storage {

// While it lives, `first` gets this thread's first failure to open a table file or read a block.
class ReadFailureWatch {
 public:
  explicit ReadFailureWatch(rocksdb::Status* first);
  ~ReadFailureWatch();
  ReadFailureWatch(const ReadFailureWatch&) = delete;
  ReadFailureWatch& operator=(const ReadFailureWatch&) = delete;
};

}  // namespace kalamdb::storage
