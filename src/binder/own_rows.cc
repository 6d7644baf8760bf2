#include "binder/own_rows.h"

#include <fmt/format.h>

#include "storage/keys.h"

namespace kalamdb::query {

Status CheckOnlyOwnRows(const storage::HotStore& store, std::string_view user,
                        const catalog::TableOutline& table, const storage::Snapshot* snapshot) {
  const std::string all = storage::TablePrefix(table.id);
  const std::string own = storage::OwnerPrefix(table.id, user);
  storage::Iterator it =
      store.NewIterator(storage::Family::kRows, all, storage::PrefixEnd(all), snapshot);
  it.SeekToFirst();
  if (it.Valid() && it.key().starts_with(own)) it.Seek(storage::PrefixEnd(own));
  KDB_RETURN_IF_ERROR(it.status());
  if (!it.Valid()) return {};
  return PermissionDenied(fmt::format("Others keep rows in {}: changing it takes a service account",
                                      table.qualified()));
}

}  // namespace kalamdb::query
