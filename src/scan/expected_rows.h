// About how many rows a scan reads and returns, without running it.
#pragma once

#include <cstdint>

#include "scan/scan.h"
#include "shard/row_estimate.h"

namespace kalamdb::query {

// The entries in the range of a path that walks. `counts` may be null.
Result<shard::RowEstimate> RowsInRange(const Sources& sources, const ScanSpec& scan,
                                       const RunContext& context, const shard::RowCounts* counts);

// A guess at the rows that the scan returns, by which a planner chooses a join. At least 1. It does
// not depend on rows that policies hide, because the choice of a plan would tell of them.
uint64_t ExpectedRows(const Sources& sources, const ScanSpec& scan, const RunContext& context);

}  // namespace kalamdb::query
