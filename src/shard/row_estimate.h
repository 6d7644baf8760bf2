// About how many rows are in a part of a table, without reading them all.
#pragma once

#include <cstdint>
#include <string_view>

#include "shard/row_counts.h"
#include "storage/hot_store.h"

namespace kalamdb::shard {

struct RowEstimate {
  int64_t rows = 0;    // stored ones, tombstones too
  bool exact = false;  // few enough to be counted
  bool known = false;  // false: there are more than `rows`, and nobody knows how many
  int64_t guess = 0;   // `rows` if they are known, else a rough figure from the bytes of the range
};

// Of the keys in [lower, upper) of one family. `counts` may be null.
Result<RowEstimate> EstimateRows(const storage::HotStore& store, const RowCounts* counts,
                                 TableId table, storage::Family family, std::string_view lower,
                                 std::string_view upper);

}  // namespace kalamdb::shard
