// CREATE, ALTER and DROP USER (docs/sql.md, "Users"). Worker threads only: passwords are hashed
// here.
#pragma once

#include <string>

#include "admin/deps.h"
#include "sql/statement.h"

namespace kalamdb::admin {

Result<Report> CreateUser(const Deps& deps, const Scope& scope, const sql::CreateUser& s);
Result<Report> AlterUser(const Deps& deps, const Scope& scope, const sql::AlterUser& s);
Result<Report> DropUser(const Deps& deps, const Scope& scope, const sql::DropUser& s);

}  // namespace kalamdb::admin
