// CHECK and policies: which rows a table takes, and whom it shows them to.
#pragma once

#include <functional>
#include <string>

#include "ddl/deps.h"
#include "scan/row_rules.h"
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

// Visits the tables with `is_reader` whose policies read a table with `is_read`, until an error.
using OutlinePredicate = catalog::Catalog::OutlinePredicate;
Status ForEachLookingInto(
    const Deps& deps, const OutlinePredicate& is_reader, const OutlinePredicate& is_read,
    const std::function<Status(const catalog::TableInfo&, const query::RowRules&)>& visit);
// Whether the policies that look into `table` mean the same when it becomes `wanted`, or is dropped
// (null). `is_gone`, which may be empty, tells the tables whose policies do not count.
Status CheckLookUpsHold(const Deps& deps, const catalog::TableInfo& table,
                        const catalog::TableInfo* wanted,
                        const std::function<bool(TableId)>& is_gone = {});

// Refuses a condition that reads the session's namespace: a rule is bound once for all sessions.
// Rules that are stored already are not asked.
Status CheckNewCondition(const std::string& text);

// Adds `specs` to the checks of `table`. Those without a name get the one that PostgreSQL gives
// them.
void AddChecks(const std::vector<sql::CheckSpec>& specs, catalog::TableInfo* table);

}  // namespace kalamdb::ddl
