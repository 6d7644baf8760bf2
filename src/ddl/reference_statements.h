// FOREIGN KEYs: adding and dropping them.
#pragma once

#include <vector>

#include "ddl/deps.h"
#include "sql/statement.h"

namespace kalamdb::ddl {

// Resolves what `s` refers to, and adds the indexes that find referring rows. `table` already has
// its kind and indexes, and `columns` have their ids. The caller holds the catalog's lock.
Status AddReferences(const Deps& deps, const Scope& scope, const sql::CreateTable& s,
                     const std::vector<Column>& columns, catalog::TableInfo* table);

// ALTER TABLE ... ADD FOREIGN KEY. In a transaction, COMMIT checks the existing rows.
Result<Report> AddReference(const Deps& deps, const Scope& scope, const sql::AddReference& s,
                            const StopToken& stop);

// Makes the writer check that the rows which the table's committed rows refer to exist.
// kConflict: the table was dropped or emptied meanwhile.
Status ProveReference(const Deps& deps, const catalog::TableInfo& table,
                      const catalog::ReferenceInfo& reference, const StopToken& stop);

// Drops the FOREIGN KEY and returns whether it existed. The caller holds the catalog's lock.
Result<bool> DropReference(const Deps& deps, const Scope& scope, const catalog::TablePtr& table,
                           const std::string& name);

}  // namespace kalamdb::ddl
