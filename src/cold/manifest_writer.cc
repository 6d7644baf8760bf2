#include "cold/manifest_writer.h"

#include <set>
#include <string>
#include <utility>
#include <vector>

#include "catalog/meta_keys.h"
#include "cold/manifest.h"
#include "storage/prefix_walk.h"

namespace kalamdb::cold {
namespace {

using storage::Family;

Status ClearStaleMark(const FlushDeps& deps, std::string_view scope) {
  catalog::MetaChange change;
  change.durable = false;  // the manifest is then written once more
  change.batch.Delete(Family::kMeta, catalog::StaleManifestKey(scope));
  return deps.executor->Execute(std::move(change));
}

// `unreachable`: object stores that are not asked again, because each attempt may take long.
Status WriteStaleManifest(const FlushDeps& deps, std::string_view scope,
                          std::set<std::string>* unreachable, const StopToken& stop) {
  storage::OwnedKey part;
  if (!part.Read(scope)) return Corruption("the mark of a stale manifest is damaged");
  KDB_ASSIGN_OR_RETURN(const std::optional<Segment> last, LastSegment(*deps.store, nullptr, scope));
  const Result<catalog::TablePtr> table = deps.catalog->FindTableById(part.table);
  if (!last || table.code() == ErrorCode::kTableNotFound) return ClearStaleMark(deps, scope);
  KDB_RETURN_IF_ERROR(table.status());
  if (unreachable->contains(last->storage_id)) return {};
  Status written = WriteManifestOf(deps, **table, scope, part.owner, stop);
  if (written.ok() || written.reason() == Reason::kNameRefused) return written;
  KDB_ASSIGN_OR_RETURN(const auto storage, deps.catalog->FindStorage(last->storage_id));
  if (storage && !InDirectory(*storage)) unreachable->insert(last->storage_id);
  return written;
}

}  // namespace

Status WriteManifestOf(const FlushDeps& deps, const catalog::TableInfo& table,
                       std::string_view scope, std::string_view owner, const StopToken& stop) {
  std::vector<Segment> segments;
  KDB_RETURN_IF_ERROR(ForEachSegment(*deps.store, nullptr, scope,
                                     [&](std::string_view, const Segment& segment) -> Result<bool> {
                                       segments.push_back(segment);
                                       return true;
                                     }));
  if (segments.empty()) return {};
  const Segment last = segments.back();
  // A manifest can name only files that lie beside it.
  std::erase_if(segments, [&](const Segment& s) {
    return s.storage_id != last.storage_id || s.directory() != last.directory();
  });
  const std::string path = last.directory() + "/" + kManifestName;
  // The part may have returned to a directory whose manifest waits to be deleted.
  const std::string retired = catalog::OldFileKey(last.storage_id, path);
  std::string nothing;
  KDB_ASSIGN_OR_RETURN(const bool waits,
                       deps.store->Get(Family::kMeta, retired, nullptr, &nothing));
  if (waits) {
    catalog::MetaChange change;
    change.batch.Delete(Family::kMeta, retired);
    KDB_RETURN_IF_ERROR(deps.executor->Execute(std::move(change)));
  }
  KDB_RETURN_IF_ERROR(
      deps.storages->WriteText(last.storage_id, path, ManifestJson(table, owner, segments), &stop));
  return ClearStaleMark(deps, scope);
}

Result<bool> WriteStaleManifests(const FlushDeps& deps, std::string_view prefix,
                                 const StopToken& stop, const std::function<bool()>& gives_way) {
  const size_t kind_bytes = catalog::StaleManifestKey("").size();
  std::set<std::string> unreachable;
  Status first_failure;
  storage::Iterator it =
      storage::WalkPrefix(*deps.store, Family::kMeta, catalog::StaleManifestKey(prefix), nullptr);
  for (; it.Valid(); it.Next()) {
    KDB_RETURN_IF_ERROR(stop.Check());
    Status written = WriteStaleManifest(deps, it.key().substr(kind_bytes), &unreachable, stop);
    // Not after a failure, or the next call would never get behind that part.
    if (written.ok() && first_failure.ok() && gives_way && gives_way()) return false;
    if (first_failure.ok()) first_failure = std::move(written);
  }
  KDB_RETURN_IF_ERROR(it.status());
  KDB_RETURN_IF_ERROR(first_failure);
  return true;
}

Status MarkAllManifestsStale(const FlushDeps& deps, const StopToken& stop) {
  constexpr size_t kBytesOfCommit = 64 << 10;
  catalog::MetaChange change;
  KDB_RETURN_IF_ERROR(ForEachSegment(
      *deps.store, nullptr, "", [&](std::string_view scope, const Segment&) -> Result<bool> {
        change.batch.Put(Family::kMeta, catalog::StaleManifestKey(scope), {});
        if (change.batch.bytes() < kBytesOfCommit) return true;
        KDB_RETURN_IF_ERROR(stop.Check());
        KDB_RETURN_IF_ERROR(deps.executor->Execute(std::exchange(change, {})));
        return true;
      }));
  return change.batch.empty() ? Status() : deps.executor->Execute(std::move(change));
}

}  // namespace kalamdb::cold
