#include "cold/segment_writer.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>

#include "base/bytes.h"
#include "base/local_files.h"
#include "catalog/counter_record.h"
#include "catalog/meta_keys.h"
#include "cold/segment_paths.h"
#include "shard/shard_map.h"
#include "storage/prefix_walk.h"

namespace kalamdb::cold {
namespace {

// Lets the FileCollector delete what a crash leaves. SaveSegments does this for object stores.
Status RecordBegunFile(const FlushDeps& deps, std::string_view scope, const Segment& segment) {
  std::string number;
  AppendVarint(&number, segment.number);
  shard::Command command;
  command.meta.emplace().durable = false;  // as the file is, until it is saved
  command.meta->batch.Put(storage::Family::kMeta,
                          catalog::BegunFileKey(scope, segment.storage_id, segment.path), number);
  if (!deps.storages->in_cluster()) return deps.executor->Execute(std::move(command)).status;
  // A round of Raft for each file would double the time of a flush. If this commit fails, so does
  // the one that names the file.
  command.done = [](const shard::CommandOutcome&) {};
  deps.executor->Submit(std::move(command));
  return {};
}

}  // namespace

uint64_t BytesPerSegment(const FlushDeps& deps, const catalog::StorageInfo& storage) {
  // Half, because the size of a file is only estimated before it is written.
  return std::min(deps.files->MostBytesOfFile(), deps.storages->MostReadableBytes(storage) / 2);
}

Result<Segment> WriteSegment(const FlushDeps& deps, const RowsToWrite& rows, uint64_t number,
                             const StopToken& stop) {
  KDB_ASSIGN_OR_RETURN(const catalog::StorageInfo storage,
                       deps.storages->For(*rows.table, rows.owner, deps.storage_of_user));
  Segment s;
  s.after = rows.after;
  s.until = s.file_until = rows.until;
  s.number = number;
  s.schema_version = rows.table->schema->version();
  s.created_millis = deps.clock->WallMillis();
  s.storage_id = storage.id;
  // A part keeps its directory when its table is renamed, so one manifest names all its files.
  const std::string scope = storage::OwnerPrefix(rows.table->id, rows.owner);
  KDB_ASSIGN_OR_RETURN(const std::optional<Segment> last, LastSegment(*deps.store, nullptr, scope));
  s.path = last && last->storage_id == storage.id
               ? last->directory()
               : SegmentDirectory(storage, *rows.table, rows.owner,
                                  shard::ShardOf(*rows.table, rows.owner));
  // A PUT that has timed out may still arrive, and must not replace the file of a later attempt.
  s.path += "/" + SegmentFileName(number, InDirectory(storage) ? deps.writer : NewFileMark());
  KDB_ASSIGN_OR_RETURN(const std::string path, deps.storages->NewFile(storage, s.path));
  if (InDirectory(storage)) KDB_RETURN_IF_ERROR(RecordBegunFile(deps, scope, s));
  std::error_code error;
  const Result<uint64_t> written = deps.files->Write(rows, path, &stop);
  if (!written.ok()) {
    std::filesystem::remove(path, error);  // the disk may be full
    return written.status();
  }
  s.rows = *written;
  s.bytes = std::filesystem::file_size(path, error);
  if (error) return FileError("read", path, error);
  if (const uint64_t most = deps.storages->MostReadableBytes(storage); s.bytes > most) {
    std::filesystem::remove(path, error);
    return LimitExceeded(fmt::format(
        "a file of {} bytes could not be read again with storage.remote_cache_bytes = {}", s.bytes,
        most));
  }
  KDB_ASSIGN_OR_RETURN(s.checksum, Crc32OfFile(path));
  return s;
}

Status SaveSegments(const FlushDeps& deps, std::span<const PartFile> files, const StopToken& stop,
                    size_t* refused) {
  std::vector<const Segment*> all;
  for (const PartFile& file : files) all.push_back(file.segment);
  const std::span<const Segment* const> segments(all);
  KDB_ASSIGN_OR_RETURN(const catalog::StorageInfo storage,
                       deps.storages->Find(segments.front()->storage_id));
  if (InDirectory(storage)) return deps.storages->Save(segments, &stop);
  // No later file overwrites these, so they count as old files until NameSegment says otherwise.
  catalog::MetaChange unnamed;
  for (const auto& [scope, segment] : files) {
    unnamed.batch.Put(storage::Family::kMeta, catalog::OldFileKey(storage.id, segment->path),
                      scope);
  }
  KDB_RETURN_IF_ERROR(deps.executor->Execute(std::move(unnamed)));
  for (size_t i = 0; i < segments.size(); ++i) {
    const Status saved = deps.storages->Save(segments.subspan(i, 1), &stop);
    if (saved.ok()) continue;
    if (refused != nullptr) *refused = i;
    // Or else the records of files that never arrived would pile up during an outage.
    const bool nothing_stored =
        saved.reason() == Reason::kNothingStored || saved.reason() == Reason::kNameRefused;
    const size_t absent = nothing_stored ? i : i + 1;
    catalog::MetaChange unsent;
    for (const Segment* segment : segments.subspan(absent)) {
      unsent.batch.Delete(storage::Family::kMeta, catalog::OldFileKey(storage.id, segment->path));
    }
    if (!unsent.batch.empty()) static_cast<void>(deps.executor->Execute(std::move(unsent)));
    return saved;
  }
  return {};
}

void NameSegment(std::string_view scope, const Segment& segment, storage::WriteBatch* batch) {
  batch->Put(storage::Family::kMeta, catalog::SegmentKey(scope, segment.after),
             EncodeSegment(segment));
  batch->Put(storage::Family::kMeta, catalog::StaleManifestKey(scope), {});
  batch->Delete(storage::Family::kMeta,
                catalog::BegunFileKey(scope, segment.storage_id, segment.path));
  if (segment.storage_id == catalog::kLocalStorage) return;
  batch->Delete(storage::Family::kMeta, catalog::OldFileKey(segment.storage_id, segment.path));
}

Result<uint64_t> NextNumber(const FlushDeps& deps, const storage::Snapshot* snapshot,
                            std::string_view scope) {
  // Of files that were deleted with their part: readers and backups may still know their names.
  KDB_ASSIGN_OR_RETURN(const uint64_t least, catalog::ReadLeastSegmentNumber(*deps.store));
  uint64_t next = std::max(deps.first_number, least);
  KDB_RETURN_IF_ERROR(ForEachSegment(*deps.store, snapshot, scope,
                                     [&](std::string_view, const Segment& segment) -> Result<bool> {
                                       next = std::max(next, segment.number + 1);
                                       return true;
                                     }));
  // Of files that an earlier attempt has begun: the FileCollector is about to delete them.
  const std::string begun = std::string(catalog::kBegunFilePrefix).append(scope);
  storage::Iterator it = storage::WalkPrefix(*deps.store, storage::Family::kMeta, begun, nullptr);
  for (; it.Valid(); it.Next()) next = std::max(next, ByteReader(it.value()).Varint() + 1);
  KDB_RETURN_IF_ERROR(it.status());
  return next;
}

}  // namespace kalamdb::cold
