// Some rewritings of a syntax tree name an argument twice, as in unnest($1) beside cardinality($1).
#pragma once

#include "base/status.h"
#include "sql/ast.h"

namespace kalamdb::sql {

// Refuses an argument whose copies may differ because it calls a function like random(). Such calls
// may decide the order of an array and the elements of ARRAY[...]: its length stays the same.
Status CheckMayRepeat(ExprPtr* argument);

}  // namespace kalamdb::sql
