// Tells a client of the clauses that were accepted and have no effect.
#pragma once

#include <string>
#include <vector>

#include "query/report.h"

namespace kalamdb::ddl {

// Returns `report` as it is if there are no such clauses.
query::Report WithIgnoredClauses(query::Report report, const std::vector<std::string>& clauses);

}  // namespace kalamdb::ddl
