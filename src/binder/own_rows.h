// An account with the role `user` must neither change nor learn what others keep in its table.
#pragma once

#include <string_view>

#include "catalog/table.h"
#include "storage/hot_store.h"

namespace kalamdb::query {

// Whether this role may change a table, or its sequences, only while nobody else has rows in it.
inline bool NeedsOnlyOwnRows(Role role) { return !IsTrusted(role); }
// kPermissionDenied if others than `user` have rows in the table. Those of a SHARED table are not
// the user's. A null `snapshot` means now.
Status CheckOnlyOwnRows(const storage::HotStore& store, std::string_view user,
                        const catalog::TableOutline& table,
                        const storage::Snapshot* snapshot = nullptr);

}  // namespace kalamdb::query
