// See table_writes.h.
#include "catalog/table_writes.h"

#include <algorithm>

#include "base/bytes.h"
#include "catalog/meta_keys.h"
#include "storage/keys.h"

namespace kalamdb::catalog {

using storage::Family;

void DeleteRows(std::vector<TableId> ids, storage::WriteBatch* batch) {
  std::sort(ids.begin(), ids.end());
  struct Ids {
    TableId first, last;
  };
  std::vector<Ids> ranges;
  for (const TableId id : ids) {
    if (!ranges.empty() && ranges.back().last + 1 == id) {
      ranges.back().last = id;
    } else {
      ranges.push_back({id, id});
    }
  }
  for (const Ids& r : ranges) {
    const std::string begin = storage::TablePrefix(r.first);
    const std::string end = storage::TablePrefix(r.last + 1);
    batch->DeleteRange(Family::kRows, begin, end);
    batch->DeleteRange(Family::kSeqs, begin, end);
    batch->DeleteRange(Family::kMeta, HorizonKey(begin), HorizonKey(end));
  }
}

void PutTableName(const TableInfo& table, storage::WriteBatch* batch) {
  std::string id;
  AppendBigEndian32(&id, table.id);
  batch->Put(Family::kMeta, TableNameKey(table.ns, table.name), id);
}

void PutTableId(TableId id, storage::WriteBatch* batch) {
  std::string counter;
  AppendFixed<uint64_t>(&counter, id);
  batch->Put(Family::kMeta, CounterKey(kTableIdCounter), counter);
}

void DeleteTable(const TableInfo& table, storage::WriteBatch* batch) {
  batch->Delete(Family::kMeta, TableKey(table.id));
  batch->Delete(Family::kMeta, TableNameKey(table.ns, table.name));
  batch->Delete(Family::kMeta, RowCountKey(table.id));
}

}  // namespace kalamdb::catalog
