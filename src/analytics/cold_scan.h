// Tables of which some rows are in segments, for DuckDB: it reads the files itself, and kdb_scan
// gives it the rows that the store still has.
#pragma once

#include <string>
#include <vector>

#include "binder/context.h"
#include "cold/storages.h"
#include "duckdb_sql/statement.h"

namespace kalamdb::analytics {

// A statement as one run executes it.
struct ExpandedStatement {
  std::string sql;
  std::vector<ScanSource> scans;
  std::vector<cold::LocalFile> files;  // that it reads
  bool filters_files = false;          // the scan of some of them has a predicate
};

// Whether the run sees rows of the scan's table in segments, and DuckDB may read these itself. It
// does so unless the path leads to few rows (query::LeadsToFew).
Result<bool> MayReadSegments(const query::ScanSpec& spec, const query::Sources& sources,
                             const query::RunContext& context);

// Replaces kdb_scan(n) with SQL that reads both tiers, where this run sees rows in segments.
// kRetry: the statement was written when there were no segments.
Result<ExpandedStatement> ExpandColdScans(const std::string& sql, std::vector<ScanSource> scans,
                                          const query::Sources& sources,
                                          const query::RunContext& context,
                                          size_t memory_limit_bytes);

}  // namespace kalamdb::analytics
