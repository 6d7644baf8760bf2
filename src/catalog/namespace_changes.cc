// Prepares changes of namespaces, and the first records of a store.
#include <deque>
#include <set>

#include "catalog/changes.h"
#include "catalog/meta_keys.h"
#include "catalog/records.h"
#include "catalog/table_writes.h"

namespace kalamdb::catalog {

using storage::Family;

Result<MetaChange> PrepareFirstRecords(Catalog& catalog, const LocalStorage& local,
                                       int64_t now_millis) {
  MetaChange change;
  KDB_ASSIGN_OR_RETURN(const bool there, catalog.HasRecord(NamespaceKey("default")));
  if (there) {
    // The data directory may have been moved, or come from a backup.
    KDB_ASSIGN_OR_RETURN(std::optional<StorageInfo> known, catalog.FindStorage(kLocalStorage));
    if (!known || known->base_directory == local.base_directory) return change;
    known->base_directory = local.base_directory;
    change.batch.Put(Family::kMeta, StorageKey(known->id), EncodeStorage(*known));
    return change;
  }
  for (const char* name : {"default", "dba"}) {
    NamespaceInfo ns;
    ns.name = name;
    ns.created_millis = now_millis;
    change.batch.Put(Family::kMeta, NamespaceKey(ns.name), EncodeNamespace(ns));
  }
  StorageInfo storage;
  storage.id = kLocalStorage;
  storage.name = "Local Filesystem";
  storage.description = "Default local filesystem storage";
  storage.type = kDirectoryStorageType;
  storage.base_directory = local.base_directory;
  storage.shared_template = local.shared_template;
  storage.user_template = local.user_template;
  storage.created_millis = storage.updated_millis = now_millis;
  change.batch.Put(Family::kMeta, StorageKey(storage.id), EncodeStorage(storage));
  return change;
}

Result<MetaChange> PrepareCreateNamespace(Catalog& catalog, const NamespaceInfo& ns) {
  KDB_ASSIGN_OR_RETURN(const bool exists, catalog.HasRecord(NamespaceKey(ns.name)));
  if (exists)
    return AlreadyExists(fmt::format("Namespace '{}' already exists", ns.name),
                         Reason::kDuplicateNamespace);
  MetaChange change;
  change.batch.Put(Family::kMeta, NamespaceKey(ns.name), EncodeNamespace(ns));
  return change;
}

Result<MetaChange> PrepareAlterNamespace(Catalog& catalog, const NamespaceInfo& ns) {
  KDB_RETURN_IF_ERROR(catalog.CheckHasNamespace(ns.name));
  MetaChange change;
  change.batch.Put(Family::kMeta, NamespaceKey(ns.name), EncodeNamespace(ns));
  return change;
}

Result<MetaChange> PrepareDropNamespace(Catalog& catalog, std::string_view ns,
                                        std::vector<TableId>* dropped) {
  KDB_RETURN_IF_ERROR(catalog.CheckHasNamespace(ns));
  MetaChange change;
  change.batch.Delete(Family::kMeta, NamespaceKey(ns));

  // No definition is kept whole: together they may not fit the memory.
  std::vector<TableExtent> tables;
  std::deque<TableOutline> referring;  // only their ids and references
  KDB_RETURN_IF_ERROR(catalog.ForEachOutline(ns, [&](const TableOutline& table) {
    tables.emplace_back(table);
    DeleteTable(table, &change.batch);
    if (table.references.empty()) return true;
    referring.emplace_back().id = table.id;
    referring.back().references = table.references;
    return true;
  }));
  std::set<TableId> ids;
  for (const TableExtent& table : tables) ids.insert(table.id);
  std::vector<const TableOutline*> outward;
  for (TableOutline& table : referring) {
    std::erase_if(table.references, [&](const ReferenceInfo& r) { return ids.contains(r.table); });
    outward.push_back(&table);
  }
  KDB_RETURN_IF_ERROR(ChangeReferrers(catalog, outward, 0, &change.batch));
  KDB_RETURN_IF_ERROR(catalog.ForEachView([&](const ViewInfo& view) -> Result<bool> {
    if (view.ns == ns) change.batch.Delete(Family::kMeta, ViewKey(ns, view.name));
    return true;
  }));
  KDB_RETURN_IF_ERROR(catalog.ForEachType([&](const TypeInfo& type) {
    if (type.ns == ns) change.batch.Delete(Family::kMeta, TypeKey(ns, type.name));
    return true;
  }));
  KDB_RETURN_IF_ERROR(catalog.ForEachSequence([&](const SequenceInfo& sequence) {
    if (sequence.ns == ns) change.batch.Append(PrepareDropSequence(sequence).batch);
    return true;
  }));
  for (const TableExtent& table : tables) dropped->push_back(table.id);
  DeleteRows(tables, &change.batch);
  return change;
}

}  // namespace kalamdb::catalog
