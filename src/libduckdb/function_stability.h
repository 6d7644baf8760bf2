// Sets a property of our scalar functions that DuckDB's C API does not offer.
#pragma once

#include "libduckdb/duckdb_library.h"

namespace kalamdb::analytics {

// DuckDB takes a function of the C API for one that cannot fail. It would compute it for the whole
// dictionary of a Parquet column, also for values of rows that were filtered out or deleted. It
// does not do that for a function that is consistent only within a query, like now().
void MarkConsistentWithinQuery(const DuckDbApi& api, duckdb_scalar_function function);

}  // namespace kalamdb::analytics
