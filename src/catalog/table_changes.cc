// Prepares changes of tables.
#include <fmt/format.h>

#include "catalog/changes.h"
#include "catalog/conflicts.h"
#include "catalog/meta_keys.h"
#include "catalog/table_record.h"
#include "catalog/table_rules.h"
#include "catalog/table_writes.h"

namespace kalamdb::catalog {
namespace {

using storage::Family;

// Makes the table a referrer of itself for those of `references` that stay within it.
void AddOwnReferrers(const std::vector<ReferenceInfo>& references, TableInfo* table) {
  for (const ReferenceInfo& r : references) {
    if (r.table != 0) continue;
    table->referrers.push_back({r.name, 0, r.entries, table->KeyColumns(r.key), r.on_delete});
  }
}

TableOutline WithoutReferencesOf(TableOutline table, const TableOutline& other) {
  for (const ReferenceInfo& known : other.references) {
    std::erase_if(table.references, [&](const ReferenceInfo& r) { return r.name == known.name; });
  }
  return table;
}

bool SameVersionAndColumns(const Schema& a, const Schema& b) {
  if (a.version() != b.version()) return false;
  std::string x, y;
  EncodeColumns(a, &x);
  EncodeColumns(b, &y);
  return x == y;
}

}  // namespace

Result<MetaChange> PrepareTableId(Catalog& catalog, TableId* id) {
  KDB_ASSIGN_OR_RETURN(*id, catalog.NextTableId());
  MetaChange change;
  PutTableId(*id, &change.batch);
  // Whatever is kept under the id is committed later, and is lost with it.
  change.durable = false;
  return change;
}

Result<MetaChange> PrepareCreateTable(Catalog& catalog, TableInfo table_without_schema,
                                      std::vector<Column> columns, TablePtr* created) {
  auto table = std::make_shared<TableInfo>(std::move(table_without_schema));
  KDB_RETURN_IF_ERROR(catalog.CheckHasNamespace(table->ns));
  KDB_RETURN_IF_ERROR(catalog.CheckFree(table->ns, table->name));
  KDB_RETURN_IF_ERROR(CheckRowWidth("A table", columns.size()));
  KDB_RETURN_IF_ERROR(CheckRules(nullptr, *table));
  KDB_ASSIGN_OR_RETURN(table->id, catalog.TakeTableId());
  uint32_t column_id = 0;
  for (Column& c : columns) c.id = ++column_id;
  const bool has_key =
      std::any_of(columns.begin(), columns.end(), [](const Column& c) { return c.primary_key; });
  if (!has_key && table->kind != TableKind::kStream) columns.push_back(RowIdColumn(++column_id));
  columns.push_back(SeqColumn(++column_id));
  columns.push_back(DeletedColumn(++column_id));
  KDB_ASSIGN_OR_RETURN(table->schema, catalog.ShareSchema(Schema(1, std::move(columns))));
  table->versions = {table->schema};
  table->version_millis = {table->created_millis};

  MetaChange change;
  PutTableId(table->id, &change.batch);
  PutTableName(*table, &change.batch);
  AddOwnReferrers(table->references, table.get());
  KDB_RETURN_IF_ERROR(ChangeReferrers(catalog, {table.get()}, table->id, &change.batch));
  KDB_RETURN_IF_ERROR(catalog.PutTable(table, &change.batch));
  *created = table;
  return change;
}

Result<MetaChange> PrepareAlterTable(Catalog& catalog, const TablePtr& old, SchemaPtr schema,
                                     const TableOptions& options, int64_t now_millis,
                                     TablePtr* altered, const TableInfo* rules) {
  KDB_RETURN_IF_ERROR(CheckNotStale(*old));
  auto table = std::make_shared<TableInfo>(*old);
  table->options = options;
  if (rules != nullptr) {
    table->checks = rules->checks;
    table->sequences = rules->sequences;
    KDB_RETURN_IF_ERROR(CheckRules(old.get(), *table));
  }
  if (options.access_level != old->options.access_level) {
    // New readers must not resume from before, or they would learn the keys of deleted rows.
    if (old->options.access_level != AccessLevel::kPublic && !old->row_security) {
      table->policies_millis = std::max(now_millis, old->policies_millis + 1);
    }
  }
  if (schema != old->schema && !SameVersionAndColumns(*schema, *old->schema)) {
    // The columns that an unbound expression reads are unknown.
    KDB_RETURN_IF_ERROR(old->CheckBound());
    KDB_RETURN_IF_ERROR(CheckRowWidth("A table", schema->stored().size()));
    if (schema->version() != old->schema->version() + 1) {
      return InternalError(fmt::format("schema version {} after {} of {}", schema->version(),
                                       old->schema->version(), old->qualified()));
    }
    KDB_ASSIGN_OR_RETURN(table->schema, catalog.ShareSchema(*schema));
    table->versions.push_back(table->schema);
    table->version_millis.push_back(now_millis);
  }
  MetaChange change;
  KDB_RETURN_IF_ERROR(catalog.PutTable(table, &change.batch, table->schema != old->schema));
  for (const Column& column : old->schema->columns()) {
    if (column.type.kind != TypeKind::kFile || table->schema->FindById(column.id)) continue;
    change.batch.Put(storage::Family::kMeta, DroppedFileColumnKey(old->id, column.id), {});
  }
  *altered = table;
  return change;
}

Result<MetaChange> PrepareChangeRules(Catalog& catalog, const TablePtr& old, TableInfo wanted,
                                      TablePtr* changed) {
  KDB_RETURN_IF_ERROR(CheckNotStale(*old));
  KDB_RETURN_IF_ERROR(CheckRules(old.get(), wanted));
  auto table = std::make_shared<TableInfo>(std::move(wanted));
  for (IndexInfo& index : table->indexes) {
    if (index.number == 0) index.number = ++table->last_index;
  }
  MetaChange change;
  const TableOutline gone = WithoutReferencesOf(*old, *table);
  const TableOutline added = WithoutReferencesOf(*table, *old);
  if (!gone.references.empty() && !added.references.empty()) {
    return InternalError("one change adds references, or drops them");
  }
  AddOwnReferrers(added.references, table.get());
  KDB_RETURN_IF_ERROR(ChangeReferrers(catalog, {&added}, table->id, &change.batch));
  for (const ReferenceInfo& r : gone.references) {
    std::erase_if(table->referrers,
                  [&](const ReferrerInfo& own) { return own.table == 0 && own.name == r.name; });
  }
  KDB_RETURN_IF_ERROR(ChangeReferrers(catalog, {&gone}, 0, &change.batch));
  KDB_RETURN_IF_ERROR(catalog.PutTable(table, &change.batch));
  for (const IndexInfo& index : old->indexes) {
    if (std::ranges::contains(table->indexes, index.number, &IndexInfo::number)) continue;
    const std::string entries = storage::IndexPrefix(old->id, index.number);
    change.batch.DeleteRange(index.family, entries, storage::PrefixEnd(entries));
  }
  *changed = table;
  return change;
}

Result<MetaChange> PrepareRenameTable(Catalog& catalog, const TablePtr& old,
                                      const std::string& name, int64_t replaced_millis,
                                      TablePtr* renamed) {
  KDB_RETURN_IF_ERROR(CheckNotStale(*old));
  auto table = std::make_shared<TableInfo>(*old);
  table->name = name;
  table->replaced_millis = std::max(table->replaced_millis, replaced_millis);
  KDB_RETURN_IF_ERROR(catalog.CheckFree(table->ns, name));
  MetaChange change;
  change.batch.Delete(Family::kMeta, TableNameKey(old->ns, old->name));
  PutTableName(*table, &change.batch);
  KDB_RETURN_IF_ERROR(catalog.PutTable(table, &change.batch));
  *renamed = table;
  return change;
}

Result<MetaChange> PrepareDropTable(Catalog& catalog, const TablePtr& table) {
  KDB_RETURN_IF_ERROR(CheckNotStale(*table));
  MetaChange change;
  KDB_RETURN_IF_ERROR(ChangeReferrers(catalog, {table.get()}, 0, &change.batch));
  DeleteTable(*table, &change.batch);
  DeleteRows({TableExtent(*table)}, &change.batch);
  return change;
}

Result<MetaChange> PrepareEmptyTable(Catalog& catalog, const TablePtr& old, int64_t replaced_millis,
                                     TablePtr* emptied) {
  KDB_RETURN_IF_ERROR(CheckNotStale(*old));
  auto table = std::make_shared<TableInfo>(*old);
  KDB_ASSIGN_OR_RETURN(table->id, catalog.TakeTableId());
  table->emptied_id = old->id;
  table->replaced_millis = replaced_millis;
  for (IndexInfo& index : table->indexes) index.building = false;
  MetaChange change;
  KDB_RETURN_IF_ERROR(ChangeReferrers(catalog, {old.get()}, table->id, &change.batch));
  PutTableId(table->id, &change.batch);
  PutTableName(*table, &change.batch);
  KDB_RETURN_IF_ERROR(catalog.PutTable(table, &change.batch));
  change.batch.Delete(Family::kMeta, TableKey(old->id));
  change.batch.Delete(Family::kMeta, RowCountKey(old->id));
  *emptied = table;
  return change;
}

MetaChange PrepareDeleteRows(const TablePtr& table) {
  MetaChange change;
  DeleteRows({TableExtent(*table)}, &change.batch);
  return change;
}

}  // namespace kalamdb::catalog
