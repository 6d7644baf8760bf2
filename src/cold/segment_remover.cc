#include "cold/segment_remover.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/bytes.h"
#include "catalog/meta_keys.h"
#include "cold/file_remover.h"
#include "cold/segment.h"
#include "storage/keys.h"
#include "storage/prefix_walk.h"

namespace kalamdb::cold {

using storage::Family;

Status RemoveSegments(const storage::HotStore& store, Storages* storages,
                      shard::CommandExecutor* executor, const std::string& begin,
                      const std::string& end, const StopToken& stop) {
  const std::string first = catalog::SegmentPrefix(begin);
  const std::string last = catalog::SegmentPrefix(end);
  storage::Iterator it = store.NewIterator(Family::kMeta, first, last, nullptr);
  FileRemover remover(storages, &stop);
  uint64_t number = 0;
  for (it.SeekToFirst(); it.Valid(); it.Next()) {
    KDB_ASSIGN_OR_RETURN(const Segment segment, DecodeSegment(it.key(), it.value()));
    number = std::max(number, segment.number + 1);
    KDB_RETURN_IF_ERROR(remover.RemoveAll(segment.storage_id, segment.directory()).status());
  }
  KDB_RETURN_IF_ERROR(it.status());
  KDB_RETURN_IF_ERROR(remover.first_failure());
  if (number == 0) return {};
  catalog::MetaChange change;
  // A table id is never reused, but an owner id may be: its new files must get other names.
  const bool whole_tables = begin.size() == storage::TablePrefix(0).size();
  const std::string counter = catalog::CounterKey(catalog::kSegmentNumberCounter);
  std::string least;
  KDB_RETURN_IF_ERROR(store.Get(Family::kMeta, counter, nullptr, &least).status());
  if (!whole_tables && (least.empty() || ByteReader(least).Varint() < number)) {
    least.clear();
    AppendVarint(&least, number);
    change.batch.Put(Family::kMeta, counter, least);
  }
  change.batch.DeleteRange(Family::kMeta, first, last);
  change.batch.DeleteRange(Family::kMeta, catalog::SupersededPrefix(begin),
                           catalog::SupersededPrefix(end));
  return executor->Execute(std::move(change));
}

Status RemoveOldFiles(const storage::HotStore& store, Storages* storages,
                      shard::CommandExecutor* executor, std::string_view owner,
                      const StopToken& stop) {
  FileRemover remover(storages, &stop);
  catalog::MetaChange change;
  storage::Iterator it =
      storage::WalkPrefix(store, Family::kMeta, catalog::kOldFilePrefix, nullptr);
  for (; it.Valid(); it.Next()) {
    if (storage::OwnedKey part; !part.Read(it.value()) || part.owner != owner) continue;
    const std::optional<catalog::OldFile> file = catalog::ReadOldFileKey(it.key());
    if (!file) return Corruption("the record of an old file is damaged");
    KDB_ASSIGN_OR_RETURN(
        const bool removed,
        remover.RemoveAll(file->storage_id, file->path.substr(0, file->path.rfind('/'))));
    if (removed) change.batch.Delete(Family::kMeta, it.key());
  }
  KDB_RETURN_IF_ERROR(it.status());
  storage::Iterator begun =
      storage::WalkPrefix(store, Family::kMeta, catalog::kBegunFilePrefix, nullptr);
  for (; begun.Valid(); begun.Next()) {
    const std::optional<catalog::BegunFile> file = catalog::ReadBegunFileKey(begun.key());
    if (!file) return Corruption("the record of a begun file is damaged");
    if (storage::OwnedKey part; !part.Read(file->scope) || part.owner != owner) continue;
    KDB_ASSIGN_OR_RETURN(const bool removed, remover.RemoveAll(file->storage_id, file->path));
    if (removed) change.batch.Delete(Family::kMeta, begun.key());
  }
  KDB_RETURN_IF_ERROR(begun.status());
  if (!change.batch.empty()) KDB_RETURN_IF_ERROR(executor->Execute(std::move(change)));
  return remover.first_failure();
}

Result<std::vector<TableId>> DroppedTablesWithFiles(const storage::HotStore& store) {
  const storage::SnapshotPtr snapshot = store.GetSnapshot();
  std::set<TableId> dropped;
  std::string record;
  for (const auto prefix_of : {catalog::SegmentPrefix, catalog::UploadPrefix}) {
    const std::string all = prefix_of("");
    storage::Iterator it = storage::WalkPrefix(store, Family::kMeta, all, snapshot.get());
    while (it.Valid()) {
      storage::OwnedKey part;
      if (!part.Read(it.key().substr(all.size())))
        return Corruption("the key of a file is damaged");
      KDB_ASSIGN_OR_RETURN(
          const bool exists,
          store.Get(Family::kMeta, catalog::TableKey(part.table), snapshot.get(), &record));
      if (!exists) dropped.insert(part.table);
      it.Seek(prefix_of(storage::TablePrefix(part.table + 1)));
    }
    KDB_RETURN_IF_ERROR(it.status());
  }
  return std::vector(dropped.begin(), dropped.end());
}

}  // namespace kalamdb::cold
