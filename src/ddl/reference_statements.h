// FOREIGN KEYs: adding and dropping them, and the changes of tables that they forbid.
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
Status ProveReference(const Deps& deps, TableId id, const catalog::ReferenceInfo& reference,
                      const StopToken& stop);

struct Referrer {
  catalog::TablePtr table;
  catalog::ReferrerInfo constraint;
};
// The other tables that refer to this one, once for each FOREIGN KEY.
Result<std::vector<Referrer>> ReferrersOf(const Deps& deps, Role caller,
                                          const catalog::TableInfo& table);
// The FOREIGN KEYs, also of the table itself, that find their rows by this unique index.
Result<std::vector<Referrer>> ReferrersOfKey(const Deps& deps, Role caller,
                                             const catalog::TablePtr& table,
                                             const catalog::IndexInfo& index);
// The error for dropping or emptying a table that `referrer` still refers to.
Status StillReferredTo(const catalog::TableInfo& table, const Referrer& referrer, Role caller);

// Drops the FOREIGN KEY and returns whether it existed. The caller holds the catalog's lock.
Result<bool> DropReference(const Deps& deps, const Scope& scope, const catalog::TablePtr& table,
                           const std::string& name);
// The same for CASCADE, with a check that the sender may alter the referring table.
Status DropReferrer(const Deps& deps, const Scope& scope, const Referrer& referrer);

}  // namespace kalamdb::ddl
