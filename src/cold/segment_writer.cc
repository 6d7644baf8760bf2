#include "cold/segment_writer.h"

#include <algorithm>
#include <filesystem>

#include "base/bytes.h"
#include "catalog/meta_keys.h"
#include "cold/checksum.h"
#include "cold/files.h"
#include "cold/manifest.h"
#include "cold/segment_paths.h"

namespace kalamdb::cold {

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
  s.path =
      SegmentDirectory(storage, *rows.table, rows.owner, deps.shards.Of(*rows.table, rows.owner)) +
      "/" + SegmentFileName(number);
  KDB_ASSIGN_OR_RETURN(const std::string path, deps.storages->NewFile(storage, s.path));
  std::error_code error;
  const Result<uint64_t> written = deps.files->Write(rows, path, &stop);
  if (!written.ok()) {
    std::filesystem::remove(path, error);  // the disk may be full
    return written.status();
  }
  s.rows = *written;
  s.bytes = std::filesystem::file_size(path, error);
  if (error) return FileError("read", path, error);
  KDB_ASSIGN_OR_RETURN(s.checksum, ChecksumOf(path));
  return s;
}

Result<uint64_t> NextNumber(const FlushDeps& deps, const storage::Snapshot* snapshot,
                            std::string_view scope) {
  // Of files that were deleted with their part: readers and backups may still know their names.
  std::string least;
  KDB_RETURN_IF_ERROR(deps.store
                          ->Get(storage::Family::kMeta,
                                catalog::CounterKey(catalog::kSegmentNumberCounter), nullptr,
                                &least)
                          .status());
  ByteReader counter(least);
  uint64_t next = std::max(deps.first_number, least.empty() ? 0 : counter.Varint());
  KDB_RETURN_IF_ERROR(ForEachSegment(*deps.store, snapshot, scope,
                                     [&](std::string_view, const Segment& segment) -> Result<bool> {
                                       next = std::max(next, segment.number + 1);
                                       return true;
                                     }));
  return next;
}

Status WriteManifestOf(const FlushDeps& deps, const catalog::TableInfo& table,
                       std::string_view scope, std::string_view owner) {
  std::vector<Segment> segments;
  KDB_RETURN_IF_ERROR(ForEachSegment(*deps.store, nullptr, scope,
                                     [&](std::string_view, const Segment& segment) -> Result<bool> {
                                       segments.push_back(segment);
                                       return true;
                                     }));
  if (segments.empty()) return {};
  const Segment& last = segments.back();
  return deps.storages->WriteText(last.storage_id,
                                  last.path.substr(0, last.path.rfind('/') + 1) + kManifestName,
                                  ManifestJson(table, owner, segments));
}

}  // namespace kalamdb::cold
