#include "cold/part_remover.h"

#include <algorithm>
#include <set>
#include <utility>

#include "catalog/counter_record.h"
#include "catalog/meta_keys.h"
#include "cold/file_remover.h"
#include "cold/segment.h"
#include "storage/keys.h"
#include "storage/prefix_walk.h"

namespace kalamdb::cold {

using storage::Family;

namespace {

// Deletes the directories, and then the records, of all parts with a scope in [begin, end).
Status RemoveSegments(const RemovalDeps& deps, const std::string& begin, const std::string& end,
                      const StopToken& stop) {
  const storage::HotStore& store = *deps.store;
  const std::string first = catalog::SegmentPrefix(begin);
  const std::string last = catalog::SegmentPrefix(end);
  storage::Iterator it = store.NewIterator(Family::kMeta, first, last, nullptr);
  FileRemover remover(deps.storages, &stop);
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
  KDB_ASSIGN_OR_RETURN(const uint64_t least, catalog::ReadLeastSegmentNumber(store));
  if (!whole_tables && least < number) catalog::PutLeastSegmentNumber(number, &change.batch);
  change.batch.DeleteRange(Family::kMeta, first, last);
  change.batch.DeleteRange(Family::kMeta, catalog::SupersededPrefix(begin),
                           catalog::SupersededPrefix(end));
  return deps.executor->Execute(std::move(change));
}

// Deletes the directories in which files of this owner, in any table, wait for the FileCollector,
// and the files that an interrupted flush has begun.
Status RemoveOldFiles(const RemovalDeps& deps, std::string_view owner, const StopToken& stop) {
  const storage::HotStore& store = *deps.store;
  FileRemover remover(deps.storages, &stop);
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
  if (!change.batch.empty()) KDB_RETURN_IF_ERROR(deps.executor->Execute(std::move(change)));
  return remover.first_failure();
}

// As Uploads::RemoveParts.
Result<bool> RemoveUploads(const RemovalDeps& deps, std::span<const std::string> prefixes,
                           const jobs::JobContext& job, Status* failure) {
  if (deps.uploads == nullptr) return true;
  return deps.uploads->RemoveParts(prefixes, job.files, job.stop, failure);
}

}  // namespace

Result<bool> RemoveFilesOfTables(const RemovalDeps& deps, TableId first, TableId last,
                                 const jobs::JobContext& job) {
  std::vector<std::string> tables;
  for (TableId id = first; id <= last; ++id) tables.push_back(storage::TablePrefix(id));
  Status failure;
  KDB_ASSIGN_OR_RETURN(const bool leased, RemoveUploads(deps, tables, job, &failure));
  if (!leased) return false;
  KDB_RETURN_IF_ERROR(
      RemoveSegments(deps, storage::TablePrefix(first), storage::TablePrefix(last + 1), job.stop));
  KDB_RETURN_IF_ERROR(failure);
  return true;
}

Result<bool> RemoveFilesOfOwner(const RemovalDeps& deps, const std::string& owner,
                                std::vector<std::string> scopes, const jobs::JobContext& job) {
  KDB_ASSIGN_OR_RETURN(const auto dropped, DroppedTablesWithFiles(*deps.store));
  for (const TableId id : dropped) scopes.push_back(storage::OwnerPrefix(id, owner));
  deps.storages->DropUnfinishedCopies();
  Status failure;
  KDB_ASSIGN_OR_RETURN(const bool leased, RemoveUploads(deps, scopes, job, &failure));
  if (!leased) return false;
  for (const std::string& scope : scopes) {
    Status removed = RemoveSegments(deps, scope, storage::PrefixEnd(scope), job.stop);
    if (failure.ok()) failure = std::move(removed);
    KDB_RETURN_IF_ERROR(job.stop.Check());
  }
  const Status old = RemoveOldFiles(deps, owner, job.stop);
  KDB_RETURN_IF_ERROR(failure);
  KDB_RETURN_IF_ERROR(old);
  // Its file may have gone with a directory, and its row is refused only during the erasure.
  if (deps.uploads != nullptr && deps.uploads->HasHoldIn(scopes))
    return Status(ErrorCode::kRetry, "an upload for the account is under way");
  return true;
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
