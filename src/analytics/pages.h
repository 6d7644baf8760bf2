// Shortens the scans of queries with ORDER BY and LIMIT to their first rows
// (docs/decisions/084-pages-are-found-before-their-joins.md). Internal to the analytical engine.
#pragma once

#include <cstdint>
#include <vector>

#include "analytics/statement.h"

namespace kalamdb::analytics {

// Gives the scans of `pages` the keys of their first rows, where an ordered walk finds them.
// Returns how many rows the result must have: one with fewer may lack rows, and the run has to be
// repeated without the page that `may_shrink`. The view of `context` has a snapshot.
Result<uint64_t> ApplyPages(const std::vector<Page>& pages, const query::Sources& sources,
                            const query::RunContext& context, std::vector<ScanSource>* scans);

}  // namespace kalamdb::analytics
