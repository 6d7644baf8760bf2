// The expressions that indexes go by, the conditions of partial ones, and the filters of routes.
#pragma once

#include "base/status.h"
#include "catalog/table.h"

namespace kalamdb::query {

// Compiles them for the table's current columns (Catalog::set_term_binder). kInvalidSql: one is
// nothing for an index, because more than the row decides about its value. Each one that fails gets
// its IndexTerm::failure, and is left alone from then on.
Status BindIndexTerms(catalog::TableInfo* table);

}  // namespace kalamdb::query
