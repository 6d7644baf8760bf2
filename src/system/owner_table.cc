// system.table_owners: the accounts that have rows in each USER or STREAM table.
#include "base/work_meter.h"
#include "storage/keys.h"
#include "storage/row_walk.h"
#include "system/table_families.h"

namespace kalamdb::system {

namespace {

constexpr ColumnSpec kTableOwners[] = {{"namespace_id", T}, {"table_name", T}, {"user_id", T}};

// Reads one row of each owner. False: the reader wants no more.
Result<bool> EmitOwners(const storage::HotStore& store, const storage::SnapshotPtr& snapshot,
                        const catalog::TableOutline& table, RowWriter& rows) {
  storage::RowRange rest = storage::RowsWithPrefix(storage::TablePrefix(table.id));
  while (true) {
    WorkMeter work(nullptr);
    storage::RowWalk walk(store, rest, snapshot, &work);
    KDB_ASSIGN_OR_RETURN(const bool found, walk.Next());
    if (!found) return true;
    storage::OwnedKey key;
    if (!key.Read(walk.entry())) return Corruption("the key of a row is damaged");
    if (!rows.Text(table.ns).Text(table.name).Text(key.owner).Emit()) return false;
    rest.lower = storage::PrefixEnd(key.scope);
  }
}

Status FillTableOwners(const ScanContext& context, RowWriter& rows) {
  const storage::HotStore* const store = context.sources.store;
  if (store == nullptr || context.catalog == nullptr) return {};
  const storage::SnapshotPtr snapshot = store->GetSnapshot();
  return context.catalog->ForEachOutline("",
                                         [&](const catalog::TableOutline& table) -> Result<bool> {
                                           if (!table.owned()) return true;
                                           return EmitOwners(*store, snapshot, table, rows);
                                         });
}

constexpr TableSpec kOwnerTables[] = {
    {"system", "table_owners", false, kTableOwners, FillTableOwners}};

}  // namespace

std::span<const TableSpec> OwnerTables() { return kOwnerTables; }

}  // namespace kalamdb::system
