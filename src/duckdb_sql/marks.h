// The places in a plan's SQL that each run fills in.
//
// Parameters in LIMIT and OFFSET: DuckDB needs their values while it plans. Without them it refuses
// a correlated subquery, and reads on behind the limit.
//
// The end of a LIMIT: for ORDER BY with a constant LIMIT, DuckDB sets aside room for 10 000 rows.
// With many columns that exceeds the memory. A second run then adds a subquery, so that the LIMIT
// is no constant and DuckDB sorts all rows.
//
// Scans: only a run knows which segments a table has.
//
//   a parameter  NUL | its index, in digits | ":" | the number for NULL | NUL
//   an end       NUL | NUL
//   a scan       NUL | its index, in digits | NUL
//
// No other part of the SQL has a NUL.
#pragma once

#include <span>
#include <string>

#include "base/status.h"
#include "types/datum.h"

namespace kalamdb::analytics {

// `for_null` takes the place of a value that is NULL.
std::string LimitParameter(size_t index, int64_t for_null);
inline constexpr std::string_view kEndOfOrderedLimit("\0\0", 2);
std::string ScanMark(size_t index);

enum class OrderedLimit : uint8_t { kKeepsFirstRows, kSortsAll };
// `scans`: the SQL for each scan. Fails if a parameter is no number, or is negative.
Result<std::string> FillMarks(std::string_view sql, std::span<const Value> params,
                              OrderedLimit ordered = OrderedLimit::kKeepsFirstRows,
                              std::span<const std::string> scans = {});

}  // namespace kalamdb::analytics
