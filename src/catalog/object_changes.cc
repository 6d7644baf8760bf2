// Prepares changes of views, types, sequences, topics and storages.
#include <algorithm>

#include "catalog/changes.h"
#include "catalog/meta_keys.h"
#include "catalog/records.h"

namespace kalamdb::catalog {

using storage::Family;

MetaChange PrepareTopic(const TopicInfo& topic) {
  MetaChange change;
  change.batch.Put(Family::kMeta, TopicKey(topic.name), EncodeTopic(topic));
  return change;
}

Result<MetaChange> PrepareDropTopic(Catalog& catalog, const TopicInfo& topic) {
  const auto feeds = [&](const RouteInfo& route) { return route.topic_id == topic.id; };
  std::vector<TableId> sources;
  KDB_RETURN_IF_ERROR(catalog.ForEachOutline("", [&](const TableOutline& table) {
    if (std::ranges::any_of(table.routes, feeds)) sources.push_back(table.id);
    return true;
  }));
  MetaChange change;
  change.batch.Delete(Family::kMeta, TopicKey(topic.name));
  for (const TableId id : sources) {
    KDB_ASSIGN_OR_RETURN(const TablePtr table, catalog.FindTableById(id));
    TableInfo wanted = *table;
    std::erase_if(wanted.routes, feeds);
    TablePtr changed;
    KDB_ASSIGN_OR_RETURN(const MetaChange part,
                         PrepareChangeRules(catalog, table, std::move(wanted), &changed));
    change.batch.Append(part.batch);
  }
  return change;
}

Result<MetaChange> PrepareView(Catalog& catalog, const ViewInfo& view) {
  KDB_RETURN_IF_ERROR(catalog.CheckHasNamespace(view.ns));
  KDB_ASSIGN_OR_RETURN(const bool replaces, catalog.HasRecord(ViewKey(view.ns, view.name)));
  if (!replaces) KDB_RETURN_IF_ERROR(catalog.CheckFree(view.ns, view.name));
  MetaChange change;
  change.batch.Put(Family::kMeta, ViewKey(view.ns, view.name), EncodeView(view));
  return change;
}

MetaChange PrepareDropView(const ViewInfo& view) {
  MetaChange change;
  change.batch.Delete(Family::kMeta, ViewKey(view.ns, view.name));
  return change;
}

MetaChange PrepareType(const TypeInfo& type) {
  MetaChange change;
  change.batch.Put(Family::kMeta, TypeKey(type.ns, type.name), EncodeType(type));
  return change;
}

MetaChange PrepareDropType(const TypeInfo& type) {
  MetaChange change;
  change.batch.Delete(Family::kMeta, TypeKey(type.ns, type.name));
  return change;
}

MetaChange PrepareStorage(const StorageInfo& storage) {
  MetaChange change;
  change.batch.Put(Family::kMeta, StorageKey(storage.id), EncodeStorage(storage));
  return change;
}

MetaChange PrepareDropStorage(std::string_view id) {
  MetaChange change;
  change.batch.Delete(Family::kMeta, StorageKey(id));
  return change;
}

MetaChange PrepareSequence(const SequenceInfo& sequence) {
  MetaChange change;
  change.batch.Put(Family::kMeta, SequenceKey(sequence.ns, sequence.name),
                   EncodeSequence(sequence));
  return change;
}

MetaChange PrepareDropSequence(const SequenceInfo& sequence) {
  MetaChange change;
  change.batch.Delete(Family::kMeta, SequenceKey(sequence.ns, sequence.name));
  change.batch.Delete(Family::kMeta, SequenceCounterKey(sequence.counter));
  return change;
}

}  // namespace kalamdb::catalog
