// kdb_listed(n, _seq): whether a row of a Parquet file is in the n-th list of the run
// (run_inputs.h), such as the superseded rows. A join with these numbers would need
// a hash table, which does not fit into a small memory budget.
#pragma once

#include "analytics/duckdb_database.h"

namespace kalamdb::analytics {

Status RegisterListed(DuckDbDatabase* database, duckdb_connection connection);

}  // namespace kalamdb::analytics
