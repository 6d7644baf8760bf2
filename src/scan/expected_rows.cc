#include "scan/expected_rows.h"

#include <algorithm>
#include <optional>

#include "scan/index_range.h"
#include "scan/key_range.h"
#include "scan/row_rules.h"

namespace kalamdb::query {
namespace {

using Path = AccessPath::Kind;

// For a scan whose rows cannot or must not be counted.
constexpr uint64_t kRowsIfUnknown = 1000;
// A condition that the path does not settle is taken to keep one of so many rows. DuckDB assumes
// the same for the files that it reads.
constexpr uint64_t kRowsPerMatch = 5;

uint64_t RowsRead(const Sources& sources, const ScanSpec& scan, const RunContext& context) {
  if (scan.FetchesByKey() || PoliciesApply(*scan.table, context)) return kRowsIfUnknown;
  // The scan reports an error, if its rows are needed.
  const Result<shard::RowEstimate> rows = RowsInRange(sources, scan, context, nullptr);
  return rows.ok() ? static_cast<uint64_t>(rows->guess) : kRowsIfUnknown;
}

}  // namespace

Result<shard::RowEstimate> RowsInRange(const Sources& sources, const ScanSpec& scan,
                                       const RunContext& context, const shard::RowCounts* counts) {
  Arena arena;
  expr::EvalFrame frame = MakeFrame(sources, context, &arena);
  KDB_ASSIGN_OR_RETURN(const std::optional<storage::RowRange> range,
                       scan.path.kind == Path::kIndex
                           ? IndexRange(*scan.table, scan.path, context, frame)
                           : KeyRange(scan, scan.path, context, frame));
  if (!range) return shard::RowEstimate{.exact = true, .known = true};
  return shard::EstimateRows(*sources.store, counts, scan.table->id, range->family(), range->lower,
                             range->upper);
}

uint64_t ExpectedRows(const Sources& sources, const ScanSpec& scan, const RunContext& context) {
  const AccessPath& path = scan.path;
  if (path.kind == Path::kPoint || path.kind == Path::kKeys)
    return std::max<uint64_t>(path.keys.size(), 1);
  const bool filters = scan.predicate != nullptr && !path.exact;
  return std::max<uint64_t>(RowsRead(sources, scan, context) / (filters ? kRowsPerMatch : 1), 1);
}

}  // namespace kalamdb::query
