// See table_writes.h.
#include "catalog/table_writes.h"

#include <algorithm>
#include <map>

#include "base/bytes.h"
#include "catalog/counter_record.h"
#include "catalog/meta_keys.h"
#include "catalog/table_rules.h"
#include "storage/keys.h"

namespace kalamdb::catalog {
namespace {

// Tells `referred` that the table `former`, which has `reference`, now has the id `id`; 0: none.
Status SetReferrer(const ReferenceInfo& reference, TableId former, TableId id,
                   TableInfo* referred) {
  const auto is_this = [&](const ReferrerInfo& r) {
    return r.table == former && r.name == reference.name;
  };
  const auto known = std::ranges::find_if(referred->referrers, is_this);
  if (id == 0) {
    std::erase_if(referred->referrers, is_this);
  } else if (known != referred->referrers.end()) {
    known->table = id;
  } else {
    KDB_RETURN_IF_ERROR(CheckRoomForReferrer(*referred));
    referred->referrers.push_back({reference.name, id, reference.entries,
                                   referred->KeyColumns(reference.key), reference.on_delete});
  }
  return {};
}

}  // namespace

using storage::Family;

void DeleteRows(std::vector<TableExtent> tables, storage::WriteBatch* batch) {
  std::ranges::sort(tables, {}, &TableExtent::id);
  struct Ids {
    TableId first, last;
    bool has_postings = false;
  };
  std::vector<Ids> ranges;
  for (const TableExtent& table : tables) {
    if (ranges.empty() || ranges.back().last + 1 != table.id) ranges.push_back({table.id, 0});
    ranges.back().last = table.id;
    ranges.back().has_postings |= table.has_postings;
  }
  for (const Ids& r : ranges) {
    const std::string begin = storage::TablePrefix(r.first);
    const std::string end = storage::TablePrefix(r.last + 1);
    batch->DeleteRange(Family::kRows, begin, end);
    batch->DeleteRange(Family::kSeqs, begin, end);
    // Only where it is needed: during an upgrade other nodes may not know this family.
    if (r.has_postings) batch->DeleteRange(Family::kPostings, begin, end);
    batch->DeleteRange(Family::kMeta, HorizonKey(begin), HorizonKey(end));
  }
}

void PutTableName(const TableInfo& table, storage::WriteBatch* batch) {
  std::string id;
  AppendBigEndian32(&id, table.id);
  batch->Put(Family::kMeta, TableNameKey(table.ns, table.name), id);
}

void PutTableId(TableId id, storage::WriteBatch* batch) {
  batch->Put(Family::kMeta, CounterKey(kTableIdCounter), EncodeCounter(id));
}

void DeleteTable(const TableOutline& table, storage::WriteBatch* batch) {
  batch->Delete(Family::kMeta, TableKey(table.id));
  batch->Delete(Family::kMeta, TableNameKey(table.ns, table.name));
  batch->Delete(Family::kMeta, RowCountKey(table.id));
}

Status ChangeReferrers(Catalog& catalog, const std::vector<const TableOutline*>& tables, TableId id,
                       storage::WriteBatch* batch) {
  // A table that is referred to twice still gets only one record.
  std::map<TableId, std::vector<std::pair<TableId, const ReferenceInfo*>>> by_referred;
  for (const TableOutline* const table : tables) {
    for (const ReferenceInfo& r : table->references) {
      if (r.table != 0) by_referred[r.table].emplace_back(table->id, &r);
    }
  }
  // One after the other, because each may be large.
  for (const auto& [referred, references] : by_referred) {
    KDB_ASSIGN_OR_RETURN(const TablePtr found, catalog.FindTableOrNull(referred));
    if (found == nullptr) continue;  // its namespace was dropped
    const auto other = std::make_shared<TableInfo>(*found);
    for (const auto& [former, reference] : references)
      KDB_RETURN_IF_ERROR(SetReferrer(*reference, former, id, other.get()));
    KDB_RETURN_IF_ERROR(catalog.PutTable(other, batch));
  }
  return {};
}

}  // namespace kalamdb::catalog
