// CREATE VIEW and DROP VIEW.
#pragma once

#include <string>

#include "ddl/deps.h"
#include "sql/statement.h"

namespace kalamdb::ddl {

Result<std::string> CreateView(const Deps& deps, const Scope& scope, const sql::CreateView& s);
Result<std::string> DropView(const Deps& deps, const Scope& scope, const sql::DropView& s);

}  // namespace kalamdb::ddl
