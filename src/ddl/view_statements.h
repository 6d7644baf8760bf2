// CREATE VIEW and DROP VIEW.
#pragma once

#include <string>
#include <vector>

#include "ddl/deps.h"
#include "sql/statement.h"

namespace kalamdb::ddl {

Result<Report> CreateView(const Deps& deps, const Scope& scope, const sql::CreateView& s);
Result<Report> DropView(const Deps& deps, const Scope& scope, const sql::DropView& s,
                        const StopToken& stop);

// For CASCADE: drops the views that read one of the `dropped` relations, directly or through other
// views, and adds a message for each. Only an administrator drops views: for others they stay.
Status DropViewsOver(const Deps& deps, const Scope& scope, std::vector<sql::TableName> dropped,
                     const StopToken& stop, Report* report);

}  // namespace kalamdb::ddl
