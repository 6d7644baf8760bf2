// See table_writes.h.
#include "catalog/table_writes.h"

#include <algorithm>

#include "base/bytes.h"
#include "catalog/counter_record.h"
#include "catalog/meta_keys.h"
#include "storage/keys.h"

namespace kalamdb::catalog {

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

}  // namespace kalamdb::catalog
