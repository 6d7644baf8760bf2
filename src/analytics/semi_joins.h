// Before DuckDB joins, the values of a side with few rows become a condition of the other side's
// scan, which then uses its key or an index (docs/decisions/065-joins-look-up.md).
#pragma once

#include <vector>

#include "binder/context.h"
#include "duckdb_sql/statement.h"

namespace kalamdb::analytics {

// The scans of one run, with the conditions that `joins` give them. The view of `context` has a
// snapshot. Fails if the run is stopped, or the store cannot be read.
Result<std::vector<ScanSource>> ApplySemiJoins(std::vector<ScanSource> scans,
                                               const std::vector<SemiJoin>& joins,
                                               const query::Sources& sources,
                                               const query::RunContext& context);

}  // namespace kalamdb::analytics
