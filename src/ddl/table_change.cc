#include "ddl/table_change.h"

#include <utility>

#include "catalog/changes.h"
#include "ddl/table_access.h"

namespace kalamdb::ddl {

Result<PreparedTable> PrepareTable(const Deps& deps, const catalog::TablePtr& old,
                                   catalog::TableInfo wanted,
                                   const std::optional<Signature>& signature) {
  PreparedTable next;
  KDB_ASSIGN_OR_RETURN(next.change, catalog::PrepareChangeRules(*deps.sources.catalog, old,
                                                                std::move(wanted), &next.table));
  if (!signature) return next;
  const auto& [scope, action, target, details] = *signature;
  KDB_RETURN_IF_ERROR(CheckGrowth(deps, scope, old.get(), *next.table));
  KDB_RETURN_IF_ERROR(SignChange(deps, scope, &next.change, action, target, details));
  return next;
}

Status ReplaceTable(const Deps& deps, const catalog::TablePtr& old, catalog::TableInfo wanted,
                    const std::optional<Signature>& signature) {
  KDB_ASSIGN_OR_RETURN(PreparedTable next, PrepareTable(deps, old, std::move(wanted), signature));
  return CommitChange(deps, std::move(next.change));
}

}  // namespace kalamdb::ddl
