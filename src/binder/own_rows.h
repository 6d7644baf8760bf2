// An account with the role `user` must neither change nor learn what others keep in its table.
#pragma once

#include <string_view>

#include "catalog/table.h"
#include "storage/hot_store.h"

namespace kalamdb::query {

// Whether this role may change the table only while nobody else has rows in it.
bool NeedsOnlyOwnRows(Role role, const catalog::TableInfo& table);
// kPermissionDenied if NeedsOnlyOwnRows, and others than `user` have rows in the table.
Status CheckOnlyOwnRows(const storage::HotStore& store, std::string_view user, Role role,
                        const catalog::TableInfo& table);

}  // namespace kalamdb::query
