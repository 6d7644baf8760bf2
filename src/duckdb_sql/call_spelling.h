// Calls of scalar functions, each by the spelling that the table of functions gives it.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "duckdb_sql/fragment.h"
#include "expr/functions.h"

namespace kalamdb::analytics {

// kInvalidSql if the function does not take so many arguments.
Status CheckArguments(const sql::Expr& call, const expr::FunctionInfo& function);
// `args` were written for the arguments of `e`.
Result<Fragment> WriteScalarCall(const sql::Expr& e, const expr::FunctionInfo& function, Args args,
                                 const Scope& scope);
// EXTRACT and DATE_PART: our function for instants, DuckDB's for intervals.
Result<Fragment> WriteDatePart(const std::vector<const sql::Expr*>& asts, const Args& args);

// What $1, $2, ... of the spelling of a function stand for.
Result<std::vector<std::string>> WriteTexts(const expr::FunctionInfo& function,
                                            const std::vector<const sql::Expr*>& asts,
                                            const Args& args);
// Fills in the arguments of a spelling of FunctionInfo::duckdb. kInvalidSql when it names one that
// is not there.
Result<std::string> ExpandTemplate(std::string_view function, std::string_view spelling,
                                   const std::vector<std::string>& args);

// Brings the arguments of generate_series to their types, and returns that of its values.
DataType TypeSeries(Args* args);
// generate_series as an array, of bounded length. TypeSeries has seen the arguments.
std::string WriteSeriesArray(const Args& args);

}  // namespace kalamdb::analytics
