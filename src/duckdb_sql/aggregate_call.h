// The written parts of an aggregate's call, and the SQL that applies one of DuckDB's aggregates
// with them.
//
// DuckDB never frees the states of groups that nobody reads, as after a LIMIT or an error. So a
// grouping must not use aggregates whose states own memory. It collects lists instead, which live
// in the memory of the query (docs/decisions/071-groups-own-no-memory.md).
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "duckdb_sql/fragment.h"
#include "expr/functions.h"

namespace kalamdb::analytics {

struct AggregateCall {
  const sql::Expr& written;
  const expr::FunctionInfo& function;
  std::vector<Fragment> args;
  std::vector<OrderKey> order;  // behind the arguments, or WITHIN GROUP
  std::string behind;           // FILTER and OVER, each after a blank
  bool grouped = false;         // DuckDB may compute it for many groups at once
};

// Errors: kInvalidSql, for the mistakes in a call that DuckDB would not see after Apply.
Status CheckCall(const AggregateCall& call);

// DuckDB's aggregate `name` over `value`, with the clauses of the call. `more` are its further
// arguments, each after a comma.
std::string Apply(const AggregateCall& call, std::string_view name, std::string_view value,
                  std::string_view more = {});

}  // namespace kalamdb::analytics
