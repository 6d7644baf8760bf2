// The definition of a table or view as the SQL that makes it.
#pragma once

#include <functional>
#include <string>

#include "catalog/catalog.h"

namespace kalamdb::admin {

// CREATE TABLE with every column, constraint and option that is not the default; then its indexes
// and policies as statements of their own.
// `find` returns a table that it refers to, or null if that table is gone.
using FindTable = std::function<Result<catalog::TablePtr>(TableId)>;
Result<std::string> CreateStatement(const catalog::TableInfo& table, bool with_policies,
                                    const FindTable& find);
std::string CreateStatement(const catalog::ViewInfo& view);

}  // namespace kalamdb::admin
