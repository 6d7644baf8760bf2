// A queue of rows as the store returned them. It completes the cold ones in few reads, because many
// rows of a segment cost little more than one, and it bounds the memory for that.
#pragma once

#include <string>
#include <vector>

#include "base/status.h"
#include "base/work_meter.h"
#include "storage/cold_rows.h"
#include "types/row_codec.h"

namespace kalamdb::storage {

// Add rows until the batch is full, then take all of them, then add again. Not thread-safe.
class RowBatch {
 public:
  static constexpr size_t kMostRows = 256;
  // Of what was added. Cold rows count with their headers.
  static constexpr size_t kMostBytes = 2 << 20;

  RowBatch() = default;
  explicit RowBatch(size_t most_rows) : most_rows_(most_rows) {}

  // `key` is one of kRows. `row` is whole, a cold header, or empty if the key has no row.
  // `other_bytes`: what the caller keeps for this row until it takes it.
  void Add(std::string key, std::string row, size_t other_bytes = 0);
  [[nodiscard]] bool empty() const { return taken_ == rows_.size(); }
  [[nodiscard]] bool full() const {
    return !empty() && (rows_.size() >= most_rows_ || bytes_ >= kMostBytes);
  }
  // Whether the next Take has to read a segment. The batch must not be empty.
  [[nodiscard]] bool next_is_cold() const { return IsColdHeader(rows_[taken_].row); }

  // Returns the next row whole, valid until the next Add or Take. The batch must not be empty.
  // The rows were read at `snapshot`; null means the newest state. `source` and `work` may be null.
  // If `work` has a budget, a cold row uses it up, because a thread that others wait for must not
  // read files.
  Result<ColdRow*> Take(ColdRows* source, const Snapshot* snapshot, WorkMeter* work) {
    if (next_is_cold()) KDB_RETURN_IF_ERROR(Complete(source, snapshot, work));
    taken_bytes_ += rows_[taken_].row.size();
    return &rows_[taken_++];
  }
  // The size for the next batch, after all rows of this one were taken. Each batch may read whole
  // files, so batches grow as far as their rows fit.
  [[nodiscard]] size_t NextSize() const;

 private:
  // Completes the next row, and as many of the following ones as fit into a few MiB.
  Status Complete(ColdRows* source, const Snapshot* snapshot, WorkMeter* work);

  size_t most_rows_ = kMostRows;
  std::vector<ColdRow> rows_;
  size_t taken_ = 0;
  size_t bytes_ = 0, taken_bytes_ = 0;
};

}  // namespace kalamdb::storage
