// FOREIGN KEYs: which rows of a table may name rows of another one, and what that holds on to.
#pragma once

#include <vector>

#include "ddl/deps.h"
#include "sql/statement.h"

namespace kalamdb::ddl {

// Resolves what `s` refers to, and adds the indexes by which referring rows are found. `table` has its
// kind and indexes; `columns` have their ids. With the catalog's lock held.
Status AddReferences(const Deps& deps, const Scope& scope, const sql::CreateTable& s,
                     const std::vector<Column>& columns, catalog::TableInfo* table);

// ALTER TABLE ... ADD FOREIGN KEY. In a transaction COMMIT looks at the rows that are there.
Result<std::string> AddReference(const Deps& deps, const Scope& scope, const sql::AddReference& s,
                                 const StopToken& stop);

// Has the writer look up what the committed rows of the table refer to.
Status ProveReference(const Deps& deps, TableId id, const catalog::ReferenceInfo& reference,
                      const StopToken& stop);

struct Referrer {
  catalog::TablePtr table;
  catalog::ReferrerInfo constraint;
};
// The other tables that refer to this one, once for each FOREIGN KEY.
Result<std::vector<Referrer>> ReferrersOf(const Deps& deps, const catalog::TableInfo& table);
// Why the table has to stay, and to keep its rows.
Status StillReferredTo(const catalog::TableInfo& table, const Referrer& referrer);

// Whether the table has such a FOREIGN KEY, which is then gone. With the catalog's lock held.
Result<bool> DropReference(const Deps& deps, const Scope& scope, const catalog::TablePtr& table,
                           const std::string& name);

}  // namespace kalamdb::ddl
