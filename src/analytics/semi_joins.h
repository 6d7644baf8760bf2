// Before DuckDB joins, the values of a side with few rows become a condition of the other side's
// scan, which then uses its key or an index (docs/decisions/065-joins-look-up.md).
#pragma once

#include <vector>

#include "analytics/statement.h"
#include "binder/context.h"

namespace kalamdb::analytics {

// Whether both columns are of stored tables, and their values are equal only if their keys are.
bool CanSemiJoin(const SemiJoin& join, const std::vector<ScanSource>& scans);

// The scans of one run, with the conditions that `joins` give them. The view of `context` has a
// snapshot. Fails if the run is stopped, or the store cannot be read.
Result<std::vector<ScanSource>> ApplySemiJoins(std::vector<ScanSource> scans,
                                               const std::vector<SemiJoin>& joins,
                                               const query::Sources& sources,
                                               const query::RunContext& context);

}  // namespace kalamdb::analytics
