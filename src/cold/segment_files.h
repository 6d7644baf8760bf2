// Writing and reading the files of segments. The analytical engine does it
// (analytics/parquet_files.h).
#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <string>

#include "base/status.h"
#include "base/stop_token.h"
#include "catalog/table.h"
#include "storage/hot_store.h"

namespace kalamdb::cold {

// Live rows of one owner's part of a table with a _seq in (after, until], as `snapshot` has them.
struct RowsToWrite {
  catalog::TablePtr table;
  std::string owner;
  storage::SnapshotPtr snapshot;
  int64_t after = 0, until = 0;
};

// Thread-safe. Paths are absolute, in the directory of a storage.
class SegmentFiles {
 public:
  virtual ~SegmentFiles() = default;
  // Writes the rows in the order of their _seq, with the columns of the table's current schema, and
  // returns their number. Does not sync the file. Replaces any file at `path`.
  virtual Result<uint64_t> Write(const RowsToWrite& rows, const std::string& path,
                                 const StopToken* stop) = 0;

  // A file should have about this size at most, so that a read of it fits into the memory.
  [[nodiscard]] virtual uint64_t MostBytesOfFile() const = 0;

  // Gets the index of a _seq that was asked for, and the stored columns of its row.
  using RowVisitor = std::function<Status(size_t index, std::span<const Datum> slots)>;
  // Reads the rows with the given `seqs`, which are ascending, and visits them in any order.
  // `schema` is the one that the file was written with. A row that the file does not have is left
  // out.
  virtual Status Read(const std::string& path, const Schema& schema, std::span<const int64_t> seqs,
                      const StopToken* stop, const RowVisitor& visit) = 0;
};

}  // namespace kalamdb::cold
