// What the change of one row costs the commit thread. The limit of an ordinary account's commit and
// the steps of background work count it in one unit, the "write": what a short row without indexes
// costs.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "catalog/postings.h"
#include "catalog/stored_row.h"
#include "catalog/table.h"

namespace kalamdb::catalog {

// Members that a caller does not know yet stay empty; it may count them later.
struct WriteCost {
  size_t fixed = 0;             // TableInfo::writes_per_row
  size_t entry_bytes = 0;       // MeasureEntries
  size_t computed_bytes = 0;    // TableInfo::ComputedBytes of the row before and afterwards
  std::string_view words = {};  // PrepareWords

  [[nodiscard]] uint64_t writes() const;
};

// Refuses a row whose computed bytes alone count as more than `most_writes`; 0 sets no limit.
Status CheckComputedBytes(const TableInfo& table, size_t row_bytes, size_t computed_bytes,
                          uint64_t most_writes);

// False: MeasureEntries finds nothing in any row of the table.
inline bool HasEntries(const TableInfo& table) {
  return !table.indexes.empty() || !table.references.empty() || !table.referrers.empty();
}

struct EntrySize {
  uint32_t bytes = 0;
  // Of an index's expression, whose entry is not counted. The writer would fail in the same way.
  Status error;
};
// The approximate size of the index entries that a change removes and adds, and of the values that
// it looks up for foreign keys. The size of a stored row is no measure for this, because it lacks
// the defaults of added columns. `key_bytes` is the size of the row's own key. With
// `all_references`, foreign keys count even if their values stay the same.
EntrySize MeasureEntries(const TableInfo& table, const RowChangeSides& change, size_t key_bytes,
                         bool all_references = false);
// The same for a row that enters one index that is being built. With `index_number` 0 it enters all
// of these, and its foreign keys are checked.
uint32_t MeasureBuildingEntries(const TableInfo& table, const StoredRow& row, size_t key_bytes,
                                uint32_t index_number);

}  // namespace kalamdb::catalog
