// Arithmetic of numbers, dates, times and intervals, where DuckDB's differs from PostgreSQL's.
#pragma once

#include <string_view>

#include "duckdb_sql/fragment.h"

namespace kalamdb::analytics {

// `args` were written for the two operands of `e`. kInvalidSql if `op` is no arithmetic operator.
Result<Fragment> WriteArithmetic(std::string_view op, const sql::Expr& e, Args args);
// kInvalidSql unless the value is an interval, a time or a text.
Result<Fragment> CastToInterval(const Fragment& value);

}  // namespace kalamdb::analytics
