// Calls that the row engine's code computes for DuckDB, and the types that the row engine gives to
// calls. In each function, `args` were written for `asts`.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "duckdb_sql/fragment.h"
#include "expr/expr.h"

namespace kalamdb::analytics {

// The operand `i` as the row engine would see it; its type is known.
expr::ExprPtr Probe(const sql::Expr& ast, const Fragment& arg, size_t i);
// expr::MakeCall(name, args); nothing when the type of an argument is not known.
std::optional<Result<expr::ExprPtr>> ProbeCall(std::string_view name,
                                               const std::vector<const sql::Expr*>& asts,
                                               const Args& args);
// The type of expr::MakeCall(name, args), or why there is none; nothing when a type of theirs is
// not known.
std::optional<Result<DataType>> RowEngineType(std::string_view name,
                                              const std::vector<const sql::Expr*>& asts,
                                              const Args& args);
// What the row engine's own expression computes.
Result<Fragment> WriteEvaluated(std::string_view name, const std::vector<const sql::Expr*>& asts,
                                const Args& args);
// The name of an evaluated call, with what DuckDB does not know of the types of its arguments.
std::string WithMarks(std::string_view name, const std::vector<const sql::Expr*>& asts,
                      const Args& args);

}  // namespace kalamdb::analytics
