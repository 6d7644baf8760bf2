// The range of keys, or of _seq, that an access path reads.
#pragma once

#include <optional>

#include "scan/scan.h"
#include "storage/row_walk.h"

namespace kalamdb::query {

// The range that `path` gives the scan, which may have another path itself. Nothing when no row can
// match. `frame` evaluates the bounds. Not for paths that name keys or use an index.
Result<std::optional<storage::RowRange>> KeyRange(const ScanSpec& scan, const AccessPath& path,
                                                  const RunContext& context,
                                                  expr::EvalFrame& frame);

}  // namespace kalamdb::query
