// How a statement changes the rules of a table: its indexes, constraints, policies, sequences,
// comment or owner. With the catalog's lock held, it finds the table (table_access.h), edits a
// copy, and hands both in here. New columns and names take a new version (alter_table.cc).
#pragma once

#include <optional>
#include <string>

#include "ddl/deps.h"

namespace kalamdb::ddl {

// Who changes the table, and what the audit log says of it. A change has none if a job makes it, or
// if it is one step of a statement that has its entry elsewhere.
struct Signature {
  const Scope& scope;
  std::string action, target, details;
};

struct PreparedTable {
  catalog::TablePtr table;  // as it is once `change` is committed
  catalog::MetaChange change;
};

// For a caller that adds a job or other writes before CommitChange. A signed change has passed
// CheckGrowth and SignChange.
Result<PreparedTable> PrepareTable(const Deps& deps, const catalog::TablePtr& old,
                                   catalog::TableInfo wanted,
                                   const std::optional<Signature>& signature = std::nullopt);
// PrepareTable and CommitChange.
Status ReplaceTable(const Deps& deps, const catalog::TablePtr& old, catalog::TableInfo wanted,
                    const std::optional<Signature>& signature = std::nullopt);

}  // namespace kalamdb::ddl
