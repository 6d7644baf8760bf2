// Puts the written parts of an aggregate's call together. Most aggregates take the spelling of the
// table of functions. Some get another one for certain types, where DuckDB's result differs from
// PostgreSQL's.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "analytics/sql_writer.h"

namespace kalamdb::analytics {

struct AggregateCall {
  const sql::Expr& written;
  const expr::FunctionInfo& function;
  std::vector<Fragment> args;
  std::string ordered;  // the ORDER BY behind the arguments, after a blank; or empty
  std::string behind;   // WITHIN GROUP, FILTER and OVER, each after a blank
  Fragment key;         // the first of ORDER BY or WITHIN GROUP, if there is one
};

// Whether the aggregate takes JSON texts and joins them into a document.
bool CollectsJson(std::string_view aggregate);

// Errors: kNotImplemented, for clauses that the spelling cannot take.
Result<Fragment> SpellAggregate(const AggregateCall& call);

}  // namespace kalamdb::analytics
