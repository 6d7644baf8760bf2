// For each row of a short scan, a walk along an index finds the few rows of another scan that
// belong to it (docs/decisions/086-nested-walks.md). Internal to the analytical engine.
#pragma once

#include <vector>

#include "duckdb_sql/statement.h"

namespace kalamdb::analytics {

// Gives keys to the scans of the statement's range joins, and of those `pages` with `for_each`,
// where walks find them. `scans` are those of one run. The view of `context` has a snapshot.
Status ApplyNestedWalks(const AnalyticalStatement& statement, const std::vector<Page>& pages,
                        const query::Sources& sources, const query::RunContext& context,
                        std::vector<ScanSource>* scans);

}  // namespace kalamdb::analytics
