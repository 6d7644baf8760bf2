// CREATE INDEX and DROP INDEX, and UNIQUE.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "ddl/deps.h"
#include "ddl/table_change.h"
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

// Takes the index out of all plans with one commit. A second one deletes it, and the foreign key
// that it serves. The caller holds the catalog's lock.
Status RemoveIndex(const Deps& deps, const catalog::TablePtr& table,
                   const catalog::IndexInfo& index, const std::optional<Signature>& signature);

// Checks the number and the names of the indexes, once the foreign keys have added theirs.
Status CheckIndexesOfNewTable(const catalog::TableInfo& table);
// The indexes of a new table, whose columns get the ids 1, 2, ...; with the catalog's lock held.
Result<std::vector<catalog::IndexInfo>> IndexesOfNewTable(const Deps& deps, const Scope& scope,
                                                          const std::string& ns,
                                                          const sql::CreateTable& s);

}  // namespace kalamdb::ddl
