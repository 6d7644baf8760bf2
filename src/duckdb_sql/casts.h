// Casts, and bringing operands to the type of what they meet. In each function, `args` were written
// for `asts`.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "duckdb_sql/fragment.h"
#include "expr/functions.h"

namespace kalamdb::analytics {

Fragment Cast(const Fragment& arg, const DataType& to, bool try_cast);
// `arg` was written for `operand`. The array has `depth` dimensions, and elements of type `to`.
Fragment CastToArray(const sql::Expr& operand, Fragment arg, const DataType& to, int depth,
                     bool try_cast);
// The array with the texts that its elements have within its own text. DuckDB spells most types in another way.
Fragment ElementsAsTexts(const sql::Expr& operand, Fragment array);
// For an operand of a function that builds JSON: the instants of an array are spelled as a single one is.
Fragment ForJson(Fragment value);
// For a value of unknown type that DuckDB is going to cast to `to`. If the cast would round it, the
// run fails with the message of NeedsKnownType(what).
std::string Unrounded(const std::string& value, const DataType& to, std::string_view what);

// Writes fractional literals next to a DECIMAL with their exact digits.
void SpellDecimals(const std::vector<const sql::Expr*>& asts, Args* args);
// Brings texts, whole numbers and written decimals to the type of what they meet.
void Unify(const std::vector<const sql::Expr*>& asts, Args* args);
// Casts the results of CASE, COALESCE and the like to their common type. Returns nothing unless
// all types are known. Fails if there is no common type.
Result<std::optional<DataType>> CastToCommonType(const std::vector<const sql::Expr*>& asts,
                                                 Args* args);
// Casts a bare text to the type of the elements of `array`. `position`: as for Probe.
void TypeTextAsElement(const sql::Expr& ast, size_t position, const Fragment& array,
                       Fragment* operand);
// The same for the arguments of a function that takes an array.
void TypeTextBesideArray(const expr::FunctionInfo& function,
                         const std::vector<const sql::Expr*>& asts, Args* args);

}  // namespace kalamdb::analytics
