// Operators on arrays: joining, containment and overlap, comparison with ANY.
#pragma once

#include <string_view>
#include <vector>

#include "duckdb_sql/fragment.h"
#include "duckdb_sql/repeated_operands.h"

namespace kalamdb::analytics {

// a || b
Fragment WriteJoinedArrays(const std::vector<const sql::Expr*>& asts, Args args,
                           RepeatedOperands operands);
// Whether one array holds all or any elements of the other.
Fragment WriteOverlap(bool all, const std::vector<const sql::Expr*>& asts, Args args,
                      RepeatedOperands operands);
// x op ANY (array); the caller negates it for ALL.
Fragment WriteAny(std::string_view comparison, const sql::Expr& e, Args args, const Scope& scope);

}  // namespace kalamdb::analytics
