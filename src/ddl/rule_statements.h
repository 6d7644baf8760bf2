// CHECK and policies: which rows a table takes, and whom it shows them to.
#pragma once

#include <string>

#include "ddl/deps.h"
#include "sql/statement.h"

namespace kalamdb::ddl {

Result<Report> CreatePolicy(const Deps& deps, const Scope& scope, const sql::CreatePolicy& s);
Result<Report> AlterPolicy(const Deps& deps, const Scope& scope, const sql::AlterPolicy& s);
Result<Report> DropPolicy(const Deps& deps, const Scope& scope, const sql::DropPolicy& s);
Result<Report> AddCheck(const Deps& deps, const Scope& scope, const sql::AddCheck& s,
                        const StopToken& stop);
// Drops the check and returns whether it existed. The caller holds the catalog's lock.
Result<bool> DropCheck(const Deps& deps, const Scope& scope, const catalog::TablePtr& table,
                       const std::string& name);

// Refuses a condition that reads the session's namespace: a rule is bound once for all sessions.
// Rules that are stored already are not asked.
Status CheckNewCondition(const std::string& text);

// Adds `specs` to the checks of `table`. Those without a name get the one that PostgreSQL gives
// them.
void AddChecks(const std::vector<sql::CheckSpec>& specs, catalog::TableInfo* table);

}  // namespace kalamdb::ddl
