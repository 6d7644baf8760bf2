// CREATE INDEX and DROP INDEX, and UNIQUE.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "ddl/deps.h"
#include "sql/statement.h"

namespace kalamdb::ddl {

// Waits until the index is built or `stop` ends the wait. In that case the job continues alone.
Result<Report> CreateIndex(const Deps& deps, const Scope& scope, const sql::CreateIndex& s,
                           const StopToken& stop);
// Also DROP CONSTRAINT.
Result<Report> DropIndex(const Deps& deps, const Scope& scope, const sql::DropIndex& s,
                         const StopToken& stop);

// Drops an index that no FOREIGN KEY needs. The caller holds the catalog's lock.
Status DropIndexOf(const Deps& deps, const Scope& scope, const catalog::TablePtr& table,
                   const catalog::IndexInfo& index);

// Takes the index out of all plans with a commit of its own, and returns the change that deletes it
// and the foreign key that it serves. Keep `rebuild` until that change is committed, and hold the
// catalog's lock throughout.
Result<catalog::MetaChange> PrepareDropIndex(const Deps& deps, const catalog::TablePtr& table,
                                             const catalog::IndexInfo& index,
                                             std::optional<jobs::JobTicket>* rebuild);

// Checks the number and the names of the indexes, once the foreign keys have added theirs.
Status CheckIndexesOfNewTable(const catalog::TableInfo& table);
// The indexes of a new table, whose columns get the ids 1, 2, ...; with the catalog's lock held.
Result<std::vector<catalog::IndexInfo>> IndexesOfNewTable(const Deps& deps, const Scope& scope,
                                                          const std::string& ns,
                                                          const sql::CreateTable& s);

}  // namespace kalamdb::ddl
