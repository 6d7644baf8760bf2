// CREATE VIEW and DROP VIEW.
#pragma once

#include <functional>
#include <vector>

#include "ddl/deps.h"
#include "sql/statement.h"

namespace kalamdb::ddl {

Result<Report> CreateView(const Deps& deps, const Scope& scope, const sql::CreateView& s);
Result<Report> DropView(const Deps& deps, const Scope& scope, const sql::DropView& s,
                        const StopToken& stop);

using RelationPredicate = std::function<bool(const sql::TableName&)>;
RelationPredicate IsOneOf(const std::vector<sql::TableName>& names);

// The views that read a relation with `is_gone`, and are none of these themselves.
Result<std::vector<sql::TableName>> ViewsOver(const Deps& deps, const RelationPredicate& is_gone,
                                              const StopToken& stop);
// For CASCADE: drops those views and the views over them, and adds a message for each. Only an
// administrator drops views: for others they stay.
Status DropViewsOver(const Deps& deps, const Scope& scope, RelationPredicate is_gone,
                     const StopToken& stop, Report* report);

}  // namespace kalamdb::ddl
