#include "cold/uploads.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "catalog/meta_keys.h"
#include "cold/segment_paths.h"
#include "shard/file_references.h"
#include "shard/shard_map.h"
#include "storage/prefix_walk.h"

namespace kalamdb::cold {
namespace {

using storage::Family;

constexpr size_t kUploadCommitBytes = 32 << 10;
constexpr size_t kUnusedAtOnce = 256;
// The job checks repeatedly whether older readers have ended. Each pause is as long as the wait so
// far, within these bounds.
constexpr int64_t kLeastReaderPauseMillis = 100, kMostReaderPauseMillis = 5000;
constexpr int64_t kStorageAwayPauseMillis = 60'000;

}  // namespace

Uploads::Uploads(UploadDeps deps, jobs::Jobs* jobs) : deps_(std::move(deps)) {
  jobs::RecurringType type;
  type.name = "file_cleanup";
  type.prefix = "FC";
  type.parameters = "{}";
  type.round_millis = kLeastReaderPauseMillis;
  type.run = [this](jobs::JobContext& context) { return Collect(context.stop); };
  collection_ = jobs->Register(std::move(type));
}

void Uploads::CollectSoon() { collection_->DueBy(deps_.clock->WallMillis()); }

bool Uploads::IsHeld(int64_t id) {
  const std::lock_guard lock(mutex_);
  return held_.contains(id);
}

bool Uploads::HasHoldIn(std::span<const std::string> scopes) {
  const std::lock_guard lock(mutex_);
  return std::ranges::any_of(
      held_, [&](const auto& held) { return std::ranges::contains(scopes, held.second); });
}

// Concurrent uploads may get the same number. That only puts a few more files into a folder.
Result<uint64_t> Uploads::NextNumber(std::string_view scope) const {
  const std::string prefix = catalog::UploadPrefix(scope);
  storage::Iterator it =
      deps_.store->NewIterator(Family::kMeta, prefix, storage::PrefixEnd(prefix), nullptr);
  it.SeekToLast();
  KDB_RETURN_IF_ERROR(it.status());
  if (!it.Valid()) return uint64_t{0};
  KDB_ASSIGN_OR_RETURN(const Upload last, DecodeUpload(it.key(), it.value()));
  return last.number + 1;
}

// Call it after the records of the uploads are committed. A DROP STORAGE is then complete, or finds
// them in its search, or learns before its commit that the search came too early.
Status Uploads::CheckNotDropped(const catalog::StorageInfo& storage) const {
  if (storage.id == catalog::kLocalStorage) return {};
  const std::lock_guard lock(deps_.catalog->ddl_lock());
  KDB_ASSIGN_OR_RETURN(const auto now, deps_.catalog->FindStorage(storage.id));
  if (now && now->created_millis == storage.created_millis) {
    deps_.storages->NoteNewUse(storage.id);
    return {};
  }
  return {ErrorCode::kConflict,
          fmt::format("storage '{}' was dropped during the upload; retry", storage.id)};
}

Result<Uploads::Hold> Uploads::Add(const catalog::TableInfo& table, const std::string& owner,
                                   const std::string& uploader, std::span<StagedFile* const> files,
                                   const StopToken& stop) {
  KDB_ASSIGN_OR_RETURN(const catalog::StorageInfo storage,
                       deps_.storages->For(table, owner, deps_.storage_of_user));
  const std::string directory =
      SegmentDirectory(storage, table, owner, shard::ShardOf(table, owner));
  const std::string scope = storage::OwnerPrefix(table.id, owner);
  KDB_ASSIGN_OR_RETURN(uint64_t number, NextNumber(scope));
  std::vector<int64_t> ids;
  std::vector<std::string> paths;
  catalog::MetaChange change;
  for (StagedFile* file : files) {
    FileRef& ref = file->ref;
    ref.id = ids.emplace_back(deps_.ids->Snowflake());
    ref.sub = FileFolderName(number / deps_.files_per_folder);
    paths.push_back(fmt::format("{}/{}/{}", directory, ref.sub, StoredFileName(ref.id, ref.name)));
    change.batch.Put(Family::kMeta, catalog::UploadKey(scope, ref.id),
                     EncodeUpload({table.id,
                                   owner,
                                   {ref.id, ref.sha256},
                                   number++,
                                   ref.size,
                                   storage.id,
                                   paths.back(),
                                   uploader}));
    change.batch.Put(Family::kMeta, catalog::ReleasedFileKey(scope, ref.id, 0), {});
  }
  Hold hold(this, [this, ids](const void*) {
    std::unique_lock lock(mutex_);
    for (const int64_t id : ids) held_.erase(id);
    lock.unlock();
    CollectSoon();
  });
  {
    const std::lock_guard lock(mutex_);
    for (const int64_t id : ids) held_.emplace(id, scope);
  }
  KDB_RETURN_IF_ERROR(deps_.executor->Execute(std::move(change)));
  KDB_RETURN_IF_ERROR(CheckNotDropped(storage));
  for (size_t i = 0; i < files.size(); ++i) {
    KDB_RETURN_IF_ERROR(deps_.storages->TakeFile(storage, paths[i], files[i]->path, &stop));
  }
  return hold;
}

Status Uploads::Commit(catalog::MetaChange* change, bool last) const {
  if (change->batch.bytes() < (last ? 1 : kUploadCommitBytes)) return {};
  change->durable = false;  // the job repeats the work if a crash loses this commit
  return deps_.executor->Execute(std::exchange(*change, {}));
}

Status Uploads::Remove(const Upload& upload, FileRemover* remover,
                       catalog::MetaChange* change) const {
  KDB_ASSIGN_OR_RETURN(const bool removed, remover->Remove(upload.storage_id, upload.path));
  if (!removed) return remover->first_failure();
  change->batch.Delete(Family::kMeta, catalog::UploadKey(upload.scope(), upload.key.id));
  return Commit(change, false);
}

Result<bool> Uploads::RemoveParts(std::span<const std::string> prefixes, jobs::FileLease* lease,
                                  const StopToken& stop, Status* failure) {
  // A part that fails does not keep the files of the others.
  FileRemover remover(deps_.storages, &stop);
  *failure = {};
  std::vector<std::string_view> emptied;
  for (const std::string& prefix : prefixes) {
    Status removed = RemoveFiles(prefix, lease, &remover, stop);
    if (removed.ok()) emptied.push_back(prefix);
    if (failure->ok()) *failure = std::move(removed);
    KDB_RETURN_IF_ERROR(stop.Check());
  }
  // A failure goes before the wait, or failing jobs would pass the lease around without a pause.
  if (!lease->TryTake()) return failure->ok() ? Result<bool>(false) : *failure;
  for (const std::string_view prefix : emptied) {
    Status removed = RemoveRest(prefix, &remover, stop);
    if (failure->ok()) *failure = std::move(removed);
    KDB_RETURN_IF_ERROR(stop.Check());
  }
  return true;
}

Status Uploads::RemoveFiles(std::string_view prefix, jobs::FileLease* lease, FileRemover* remover,
                            const StopToken& stop) {
  catalog::MetaChange change;
  std::optional<Upload> first;
  KDB_RETURN_IF_ERROR(
      ForEachUpload(*deps_.store, nullptr, prefix, [&](const Upload& upload) -> Status {
        KDB_RETURN_IF_ERROR(stop.Check());
        if (IsHeld(upload.key.id)) return {};
        if (!first || !first->LiesBeside(upload)) {
          first = upload;  // its record tells RemoveRest of the directory
          return {};
        }
        lease->Release();  // only here, so that a second call keeps it
        return Remove(upload, remover, &change);
      }));
  return Commit(&change, true);
}

Status Uploads::RemoveRest(std::string_view prefix, FileRemover* remover, const StopToken& stop) {
  catalog::MetaChange change;
  std::optional<Upload> last;
  // The files are deleted before their directory, because an object store limits its listings.
  const auto remove_directory = [&]() -> Status {
    KDB_ASSIGN_OR_RETURN(const bool removed,
                         remover->RemoveAll(last->storage_id, std::string(last->directory())));
    return removed ? Status() : remover->first_failure();
  };
  KDB_RETURN_IF_ERROR(
      ForEachUpload(*deps_.store, nullptr, prefix, [&](const Upload& upload) -> Status {
        KDB_RETURN_IF_ERROR(stop.Check());
        if (IsHeld(upload.key.id)) return {};  // it is still being stored, and has a note
        if (last && !last->LiesBeside(upload)) KDB_RETURN_IF_ERROR(remove_directory());
        last = upload;
        return Remove(upload, remover, &change);
      }));
  if (last) KDB_RETURN_IF_ERROR(remove_directory());
  return Commit(&change, true);
}

// Deletes the references of each dropped FILE column, and writes a note for each of their files.
Status Uploads::ReleaseDroppedColumns(const StopToken& stop) const {
  const storage::HotStore& store = *deps_.store;
  storage::Iterator dropped =
      storage::WalkPrefix(store, Family::kMeta, catalog::kDroppedFileColumnPrefix, nullptr);
  for (; dropped.Valid(); dropped.Next()) {
    const auto gone = catalog::ReadDroppedFileColumnKey(dropped.key());
    if (!gone) return Corruption("the note about a dropped FILE column is damaged");
    const auto [table, column] = *gone;
    // A note needs a _seq, but no row changes here. A new snowflake id serves: both come from the
    // clock, so these notes sort after those of earlier changes.
    const int64_t seq = deps_.ids->Snowflake();
    catalog::MetaChange change;
    storage::Iterator it = storage::WalkPrefix(
        store, Family::kSeqs, storage::IndexPrefix(table, shard::kFileReferenceIndex), nullptr);
    for (; it.Valid(); it.Next()) {
      KDB_RETURN_IF_ERROR(stop.Check());
      KDB_ASSIGN_OR_RETURN(const shard::FileReference entry, shard::ReadFileReference(it.key()));
      if (entry.column != column) continue;
      change.batch.Delete(Family::kSeqs, it.key());
      change.batch.Put(
          Family::kMeta,
          catalog::ReleasedFileKey(storage::OwnerPrefix(table, entry.owner), entry.file, seq), {});
      KDB_RETURN_IF_ERROR(Commit(&change, false));
    }
    KDB_RETURN_IF_ERROR(it.status());
    change.batch.Delete(Family::kMeta, dropped.key());
    KDB_RETURN_IF_ERROR(Commit(&change, true));
  }
  return dropped.status();
}

// A file stays while somebody reads a state in which a row had it: a backup, an export, or a
// transaction that is about to move it to another row.
Result<jobs::RecurringOutcome> Uploads::Collect(const StopToken& stop) {
  KDB_RETURN_IF_ERROR(ReleaseDroppedColumns(stop));
  jobs::RecurringOutcome outcome;
  const int64_t now = deps_.clock->WallMillis();
  const bool waited = notes_ != nullptr;
  if (!waited) notes_millis_ = now;
  const storage::SnapshotPtr notes = waited ? std::move(notes_) : deps_.store->GetSnapshot();
  storage::Iterator it = storage::WalkPrefix(*deps_.store, Family::kMeta,
                                             catalog::ReleasedFilePrefix(""), notes.get());
  if (it.Valid() && deps_.store->IsReadBefore(notes->moment().sequence)) {
    notes_ = notes;
    outcome.next_due_millis =
        now + std::clamp(now - notes_millis_, kLeastReaderPauseMillis, kMostReaderPauseMillis);
    return outcome;
  }
  Pass pass{FileRemover(deps_.storages, &stop)};
  for (; it.Valid(); it.Next()) {
    KDB_RETURN_IF_ERROR(stop.Check());
    KDB_RETURN_IF_ERROR(ReadNote(it.key(), &pass));
    if (pass.unused.size() == kUnusedAtOnce) KDB_RETURN_IF_ERROR(DeleteUnused(&pass, stop));
    KDB_RETURN_IF_ERROR(Commit(&pass.change, false));
  }
  KDB_RETURN_IF_ERROR(it.status());
  KDB_RETURN_IF_ERROR(DeleteUnused(&pass, stop));
  KDB_RETURN_IF_ERROR(Commit(&pass.change, true));
  if (pass.deleted != 0) {
    outcome.message = fmt::format("Deleted {} uploaded file(s) that no row has", pass.deleted);
  }
  outcome.failed = pass.remover.first_failure();
  if (!outcome.failed.ok()) outcome.next_due_millis = now + kStorageAwayPauseMillis;
  if (waited) outcome.next_due_millis = now;  // for the notes that came meanwhile
  return outcome;
}

Status Uploads::ReadNote(std::string_view note, Pass* pass) {
  const std::optional<catalog::FileOfKey> file = catalog::ReadReleasedFileKey(note);
  if (!file) return Corruption("the note about a released file is damaged");
  if (IsHeld(file->id)) return {};  // the job runs again when the hold is released
  KDB_ASSIGN_OR_RETURN(
      auto upload,
      FindUpload(*deps_.store, nullptr, storage::OwnerPrefix(file->table, file->owner), file->id));
  bool needed = true;
  if (upload) {
    KDB_ASSIGN_OR_RETURN(needed, IsInUse(*deps_.store, nullptr, deps_.catalog, *upload));
  }
  if (needed) {
    pass->change.batch.Delete(Family::kMeta, note);
  } else {
    pass->unused.push_back({std::string(note), std::move(*upload)});
  }
  return {};
}

Status Uploads::DeleteUnused(Pass* pass, const StopToken& stop) const {
  if (pass->unused.empty()) return {};
  // Commit something before files are deleted. Its success proves that this node still leads, and
  // that no earlier write with an unknown outcome can still add a reference.
  pass->change.batch.Put(Family::kMeta, pass->unused.front().note, {});
  KDB_RETURN_IF_ERROR(Commit(&pass->change, true));
  for (const auto& [note, upload] : std::exchange(pass->unused, {})) {
    KDB_RETURN_IF_ERROR(stop.Check());
    KDB_ASSIGN_OR_RETURN(const bool in_use, IsInUse(*deps_.store, nullptr, deps_.catalog, upload));
    // Only the newest note about a file deletes it, because that note waits for all readers that
    // may still see the file.
    const std::string scope = upload.scope();
    storage::Iterator later = deps_.store->NewIterator(
        Family::kMeta, note + '\0', catalog::ReleasedFileKey(scope, upload.key.id, INT64_MAX),
        nullptr);
    later.SeekToFirst();
    KDB_RETURN_IF_ERROR(later.status());
    if (!in_use && !later.Valid()) {
      KDB_ASSIGN_OR_RETURN(const bool removed,
                           pass->remover.Remove(upload.storage_id, upload.path));
      if (!removed) continue;
      pass->change.batch.Delete(Family::kMeta, catalog::UploadKey(scope, upload.key.id));
      ++pass->deleted;
    }
    pass->change.batch.Delete(Family::kMeta, note);
  }
  return {};
}

}  // namespace kalamdb::cold
