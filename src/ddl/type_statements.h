// CREATE TYPE, CREATE DOMAIN, ALTER TYPE, and what columns of such types get.
#pragma once

#include <string>
#include <vector>

#include "ddl/deps.h"
#include "sql/statement.h"

namespace kalamdb::ddl {

Result<Report> CreateType(const Deps& deps, const Scope& scope, const sql::CreateType& s);
// Tables that have columns of the type take the new label in the same commit, as far as they fit.
Result<Report> AlterType(const Deps& deps, const Scope& scope, const sql::AlterType& s);
Result<Report> DropType(const Deps& deps, const Scope& scope, const sql::DropType& s);

// If a column of `table` has a named type, replaces that type with its definition and adds its
// condition to `checks`. The caller converts the column's own default to the type (FitDefault), and
// holds the catalog's lock if it commits the result. `bytes` adds up what the columns of one
// statement have got so far.
Status ResolveType(const Deps& deps, const Scope& scope, const std::string& table,
                   sql::ColumnSpec* column, std::vector<sql::CheckSpec>* checks,
                   size_t* bytes = nullptr);
// For SET DEFAULT: the default of a column of an enum must be one of its labels.
Status CheckDefaultFitsType(const Deps& deps, const catalog::TableInfo& table,
                            const sql::ColumnSpec& column);

}  // namespace kalamdb::ddl
