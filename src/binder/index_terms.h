// The expressions of indexes, the conditions of partial indexes, and the filters of routes.
#pragma once

#include "base/status.h"
#include "catalog/table.h"

namespace kalamdb::query {

// Compiles them for the table's current columns (Catalog::set_term_binder). kInvalidSql: a term
// cannot be indexed, because its value depends on more than the row. Each term that fails gets its
// StoredExpr::failure, and is skipped from then on.
Status BindIndexTerms(catalog::TableInfo* table);

}  // namespace kalamdb::query
