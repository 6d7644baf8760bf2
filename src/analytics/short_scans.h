// Shortens the scans of a statement before DuckDB runs it: by semi-joins, pages and nested walks.
// Internal to the analytical engine.
#pragma once

#include <cstdint>
#include <vector>

#include "duckdb_sql/statement.h"

namespace kalamdb::analytics {

struct ShortScans {
  std::vector<ScanSource> scans;
  // A result with fewer rows may lack some. The run is then repeated without the Page that has
  // `may_shrink` set.
  uint64_t least_rows = 0;
};
// The scans of one run, after the statement's semi-joins and `pages`. The scan of a page has the
// keys of its first rows, if an ordered walk finds them. The view of `context` has a snapshot.
Result<ShortScans> ShortenScans(const AnalyticalStatement& statement,
                                const std::vector<Page>& pages, const query::Sources& sources,
                                const query::RunContext& context);

}  // namespace kalamdb::analytics
