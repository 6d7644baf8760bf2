// Prepares changes of views, types, sequences, topics and storages.
#include <algorithm>

#include "catalog/changes.h"
#include "catalog/meta_keys.h"
#include "catalog/records.h"

namespace kalamdb::catalog {
namespace {

using storage::Family;

MetaChange PutRecord(std::string_view key, std::string_view record) {
  MetaChange change;
  change.batch.Put(Family::kMeta, key, record);
  return change;
}

MetaChange DeleteRecord(std::string_view key) {
  MetaChange change;
  change.batch.Delete(Family::kMeta, key);
  return change;
}

}  // namespace

MetaChange PrepareTopic(const TopicInfo& topic) {
  return PutRecord(TopicKey(topic.name), EncodeTopic(topic));
}

Result<MetaChange> PrepareDropTopic(Catalog& catalog, const TopicInfo& topic) {
  const auto feeds = [&](const RouteInfo& route) { return route.topic_id == topic.id; };
  std::vector<TableId> sources;
  KDB_RETURN_IF_ERROR(catalog.ForEachOutline("", [&](const TableOutline& table) {
    if (std::ranges::any_of(table.routes, feeds)) sources.push_back(table.id);
    return true;
  }));
  MetaChange change = DeleteRecord(TopicKey(topic.name));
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
  return PutRecord(ViewKey(view.ns, view.name), EncodeView(view));
}

MetaChange PrepareDropView(const ViewInfo& view) {
  return DeleteRecord(ViewKey(view.ns, view.name));
}

MetaChange PrepareType(const TypeInfo& type) {
  return PutRecord(TypeKey(type.ns, type.name), EncodeType(type));
}

MetaChange PrepareDropType(const TypeInfo& type) {
  return DeleteRecord(TypeKey(type.ns, type.name));
}

MetaChange PrepareStorage(const StorageInfo& storage) {
  return PutRecord(StorageKey(storage.id), EncodeStorage(storage));
}

MetaChange PrepareDropStorage(std::string_view id) { return DeleteRecord(StorageKey(id)); }

MetaChange PrepareSequence(const SequenceInfo& sequence) {
  return PutRecord(SequenceKey(sequence.ns, sequence.name), EncodeSequence(sequence));
}

MetaChange PrepareDropSequence(const SequenceInfo& sequence) {
  MetaChange change = DeleteRecord(SequenceKey(sequence.ns, sequence.name));
  change.batch.Delete(Family::kMeta, SequenceCounterKey(sequence.counter));
  return change;
}

}  // namespace kalamdb::catalog
