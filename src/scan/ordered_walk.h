// A walk that gives the rows of a scan in the order of one column. A query that needs only the first
// of them tries it before the scan (docs/decisions/075-ordered-walks-are-tried-first.md).
#pragma once

#include <optional>

#include "scan/scan.h"
#include "scan/sort.h"

namespace kalamdb::query {

// A scan of the same rows, by the column `ordinal`. None: no stored order gives that, or `scan`
// probably reads fewer rows.
std::optional<ScanSpec> OrderedWalk(const ScanSpec& scan, size_t ordinal, SortKey key);

// Like Scan, for a `visit` that stops after about `wanted` rows. False: the walk has given up,
// because too many rows did not match, a row is cold, a value has failed, or this run cannot use it.
// It may have visited some rows. Without `wanted`, any number of rows may not match.
Result<bool> TryWalk(const Sources& sources, const ScanSpec& walk, const RunContext& context,
                     std::optional<size_t> wanted, const RowVisitor& visit);

// Whether two values of a column have the same place in its order.
bool AreTies(const Datum& a, const Datum& b);

}  // namespace kalamdb::query
