// Puts the written parts of an aggregate's call together. Most aggregates take the spelling of the
// table of functions. Some get another one for certain types, where DuckDB's result differs from
// PostgreSQL's.
#pragma once

#include <string_view>

#include "duckdb_sql/aggregate_call.h"

namespace kalamdb::analytics {

// Whether the aggregate takes JSON texts and joins them into a document.
bool CollectsJson(std::string_view aggregate);

// Errors: kNotImplemented, for clauses that the spelling cannot take.
Result<Fragment> SpellAggregate(const AggregateCall& call);

}  // namespace kalamdb::analytics
