// Parameters in LIMIT and OFFSET. DuckDB needs their values while it plans: without them it refuses
// a correlated subquery, and reads on behind the limit. Plans hold no values, so the SQL of a plan
// has a mark for each, and every run puts a number in its place.
//
// For ORDER BY with a constant LIMIT, DuckDB sets aside room for 10 000 rows. With many columns
// that exceeds the memory. So such a LIMIT ends with an empty mark, where a second run adds a
// subquery: the LIMIT is no constant then, and DuckDB sorts all rows.
//
//   a mark: NUL | index of the parameter, in digits | ":" | the number for NULL | NUL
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
enum class OrderedLimit : uint8_t { kKeepsFirstRows, kSortsAll };
// Fails if a value is no number, or is negative.
Result<std::string> FillLimitParameters(std::string_view sql, std::span<const Value> params,
                                        OrderedLimit ordered);

}  // namespace kalamdb::analytics
