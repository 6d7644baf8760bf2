// Translates functions that give rows, such as unnest and generate_subscripts, where the engine
// cannot run them as they are written.
#pragma once

#include <string_view>

#include "postgres/rewriter.h"

namespace kalamdb::postgres {

// As Expr::text, it marks generate_subscripts of a vector of the catalog, such as indkey.
inline constexpr std::string_view kCountsFromZero = "from zero";

bool GivesRows(const sql::Expr& e);

// Functions that give rows in a select list go in step, as long as the longest. The engine does
// that for unnest and generate_series. They become a join with a table of positions only where
// it cannot: beside a function that it lacks, as a key of GROUP BY, and for a series alone, which
// may not fit into memory. A star, a window or an aggregate would see the rows of that join.
void JoinSetFunctions(sql::Select* select, Rewriter* rewriter);
// FROM unnest(a, b) WITH ORDINALITY
void ZipArrays(sql::TableRef* table, Rewriter* rewriter);
// FROM generate_subscripts(a, 1)
void DeriveSubscripts(sql::TableRef* table, bool from_zero, Rewriter* rewriter);

}  // namespace kalamdb::postgres
