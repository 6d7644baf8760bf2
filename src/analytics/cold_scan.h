// Tables of which some rows are in segments, for DuckDB: it reads the files itself, and kdb_scan
// gives it the rows that the store still has.
#pragma once

#include <string>
#include <vector>

#include "analytics/run_inputs.h"
#include "binder/context.h"
#include "cold/storages.h"

namespace kalamdb::analytics {

// The scans of a statement, as one run reads them.
struct ExpandedScans {
  std::vector<std::string> sql;  // for the mark of each
  RunInputs inputs;
  std::vector<cold::LocalFile> files;  // that it reads
  bool filters_files = false;          // the scan of some of them has a predicate
};

// Whether the run sees rows of the scan's table in segments, and DuckDB may read these itself. It
// does so unless the path leads to few rows (query::LeadsToFew).
Result<bool> MayReadSegments(const query::ScanSpec& spec, const query::Sources& sources,
                             const query::RunContext& context);

// Gives each scan its SQL: kdb_scan(n), or one that reads both tiers if this run sees segments.
// `reads_segments_itself`: for each scan, whether it stays as it is, so that DuckDB sees no row that
// its predicate rejects. kRetry: the statement was written when there were no segments.
Result<ExpandedScans> ExpandColdScans(std::vector<ScanSource> scans,
                                      const std::vector<bool>& reads_segments_itself,
                                      const query::Sources& sources,
                                      const query::RunContext& context, size_t memory_limit_bytes);

}  // namespace kalamdb::analytics
