// The part of Catalog that tells whether a newer definition fits the rows of an older snapshot.
#include "catalog/catalog_impl.h"
#include "catalog/conflicts.h"
#include "catalog/meta_keys.h"
#include "catalog/records.h"

namespace kalamdb::catalog {

namespace {

// In the units of a WorkMeter.
constexpr uint64_t kUnitsPerDefinitionByte = 4, kUnitsPerView = 4096;

// A table that the snapshot lacks has no rows there. That is wrong only if a name of that time
// leads to the table now. Plans do not list their views, so any view that has replaced something
// counts.
Status CheckNoViewLeadsTo(const Catalog& catalog, const storage::HotStore& store,
                          const TableInfo& table, const storage::Snapshot& snapshot,
                          WorkMeter* work) {
  std::string then;
  const auto had = [&](const std::string& key) {
    return store.Get(storage::Family::kMeta, key, &snapshot, &then);
  };
  KDB_ASSIGN_OR_RETURN(const bool was_view, had(ViewKey(table.ns, table.name)));
  if (was_view) return HappenedSinceBegin(fmt::format("view {} was replaced", table.qualified()));
  const auto check = [&](std::string_view key, std::string_view record) -> Status {
    if (!work->Spend(kUnitsPerView + kUnitsPerDefinitionByte * record.size()))
      return work->status();
    KDB_ASSIGN_OR_RETURN(bool replaces, had(std::string(key)));
    if (replaces && then == record) return {};
    if (!replaces) {
      KDB_ASSIGN_OR_RETURN(const ViewInfo view, DecodeView(record));
      KDB_ASSIGN_OR_RETURN(replaces, had(TableNameKey(view.ns, view.name)));
    }
    if (!replaces) return {};
    return HappenedSinceBegin(
        fmt::format("table {} was made, and a view was replaced,", table.qualified()));
  };
  return catalog.WalkRecords(std::string(kViewPrefix), check);
}

}  // namespace

Status Catalog::CheckNamesMeantTheSame(const TableInfo& table, const storage::Snapshot& snapshot,
                                       WorkMeter* work) const {
  const uint64_t moment = snapshot.moment().sequence;
  if (moment >= table.known_since.load(std::memory_order_relaxed)) return {};
  if (!work->Spend(kUnitsPerDefinitionByte * table.memory_bytes())) return work->status();
  KDB_ASSIGN_OR_RETURN(const TableId named, TableIdAt(table.ns, table.name, snapshot));
  if (named != 0 && named != table.id)
    return HappenedSinceBegin(fmt::format("table {} was emptied or replaced", table.qualified()));
  const Result<TablePtr> then = TableAt(table.id, snapshot);
  if (then.code() == ErrorCode::kTableNotFound)
    return CheckNoViewLeadsTo(*this, *impl_->store, table, snapshot, work);
  KDB_RETURN_IF_ERROR(then.status());
  const Schema& former = *(*then)->schema;
  for (const Column& column : table.schema->columns()) {
    const std::optional<size_t> ordinal = former.Find(column.name);
    if (ordinal && former.column(*ordinal).id != column.id)
      return HappenedSinceBegin(
          fmt::format("column {}.{} was replaced", table.qualified(), column.name));
  }
  if (former.version() == table.schema->version() &&
      (*then)->replaced_millis == table.replaced_millis)
    table.known_since.store(moment, std::memory_order_relaxed);
  return {};
}

}  // namespace kalamdb::catalog
