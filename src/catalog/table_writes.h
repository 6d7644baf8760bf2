// The writes by which a table appears in the store and disappears from it, beside its record.
// Private to src/catalog.
#pragma once

#include <vector>

#include "catalog/catalog.h"
#include "storage/write_batch.h"

namespace kalamdb::catalog {

void PutTableName(const TableInfo& table, storage::WriteBatch* batch);
// The highest id that was given out.
void PutTableId(TableId id, storage::WriteBatch* batch);
// Updates the referrers of the tables that `tables` refer to. `id` is the new id of the referring
// table; 0 removes the referrer.
Status ChangeReferrers(Catalog& catalog, const std::vector<const TableOutline*>& tables, TableId id,
                       storage::WriteBatch* batch);
// Deletes the table's record, name and row count.
void DeleteTable(const TableOutline& table, storage::WriteBatch* batch);
// What DeleteRows has to know of a table, whose definition may be large.
struct TableExtent {
  explicit TableExtent(const TableOutline& table)
      : id(table.id), has_postings(table.UsesPostingsFamily()) {}
  TableId id;
  bool has_postings;
};
// Range deletes of whole tables, neighbours together: each costs later reads a little until it is
// compacted away.
void DeleteRows(std::vector<TableExtent> tables, storage::WriteBatch* batch);

}  // namespace kalamdb::catalog
