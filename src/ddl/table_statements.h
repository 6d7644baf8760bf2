// CREATE, ALTER, DROP and TRUNCATE of namespaces and tables: checks, and one commit together with
// its audit entry. engine/statement_rights.h refuses the statements about namespaces to all but
// administrators. Worker threads only. Each returns the message of its result.
#pragma once

#include <functional>
#include <string>

#include "ddl/constraint_validation.h"
#include "ddl/deps.h"
#include "sql/statement.h"

namespace kalamdb::ddl {

Result<Report> CreateNamespace(const Deps& deps, const Scope& scope, const sql::CreateNamespace& s);
Result<Report> AlterNamespace(const Deps& deps, const Scope& scope, const sql::AlterNamespace& s);
Result<Report> DropNamespace(const Deps& deps, const Scope& scope, const sql::DropNamespace& s,
                             const StopToken& stop);
Result<Report> CreateTable(const Deps& deps, const Scope& scope, const sql::CreateTable& s);
Result<Report> AlterTable(const Deps& deps, const Scope& scope, const sql::AlterTable& s,
                          const StopToken& stop);
Result<Report> DropTable(const Deps& deps, const Scope& scope, const sql::DropTable& s,
                         const StopToken& stop);
Result<Report> TruncateTable(const Deps& deps, const Scope& scope, const sql::TruncateTable& s,
                             const StopToken& stop);

Result<Report> AlterSteps(const Deps& deps, const Scope& scope, const sql::AlterSteps& s,
                          const StopToken& stop);
Result<Report> ChangeOwner(const Deps& deps, const Scope& scope, const sql::ChangeOwner& s,
                           const StopToken& stop);

// Applies only the operation itself. AlterTable also handles what depends on the column.
// `under_lock` may refuse the change, once nobody else can alter the table. With `unfinished`, a
// new constraint stays pending there, and the caller has to finish it whatever the result.
Result<Report> AlterDefinition(const Deps& deps, const Scope& scope, const sql::AlterTable& s,
                               const StopToken& stop,
                               const std::function<Status()>& under_lock = {},
                               PendingValidation* unfinished = nullptr);

// Call it in a transaction.
Result<Report> DropColumnAndDependents(const Deps& deps, const Scope& scope,
                                       const sql::AlterTable& s);

// DROP COLUMN, DROP DEFAULT or DROP NOT NULL of this table, whatever `s` calls it. With the
// catalog's lock held.
Status RelaxColumn(const Deps& deps, const Scope& scope, const catalog::TablePtr& table,
                   const sql::AlterTable& s);

}  // namespace kalamdb::ddl
