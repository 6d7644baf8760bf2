// kdb_superseded(n, _seq): whether a row of a Parquet file is among those that do not count any
// more. It searches the sorted ScanSource::numbers of scan n. A join with these numbers would need
// a hash table, which does not fit into a small memory budget.
#pragma once

#include <string_view>

#include "analytics/duckdb_database.h"

namespace kalamdb::analytics {

inline constexpr std::string_view kSupersededFunction = "kdb_superseded";

Status RegisterSuperseded(DuckDbDatabase* database, duckdb_connection connection);

}  // namespace kalamdb::analytics
