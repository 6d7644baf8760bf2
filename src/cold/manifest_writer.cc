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

constexpr size_t kBytesOfCommit = 64 << 10;

// `unreachable`: object stores that are not asked again, because each attempt may take long.
Status WriteStaleManifest(const FlushDeps& deps, std::string_view scope, ManifestWriter* manifests,
                          std::set<std::string>* unreachable, const StopToken& stop) {
  storage::OwnedKey part;
  if (!part.Read(scope)) return Corruption("the mark of a stale manifest is damaged");
  KDB_ASSIGN_OR_RETURN(const std::optional<Segment> last, LastSegment(*deps.store, nullptr, scope));
  const Result<catalog::TablePtr> table = deps.catalog->FindTableById(part.table);
  if (!last || table.code() == ErrorCode::kTableNotFound) return manifests->ClearMark(scope);
  KDB_RETURN_IF_ERROR(table.status());
  if (unreachable->contains(last->storage_id)) return {};
  Status written = manifests->Write(**table, scope, part.owner, stop);
  if (written.ok() || written.reason() == Reason::kNameRefused) return written;
  KDB_ASSIGN_OR_RETURN(const auto storage, deps.catalog->FindStorage(last->storage_id));
  if (storage && !InDirectory(*storage)) unreachable->insert(last->storage_id);
  return written;
}

}  // namespace

Status ManifestWriter::Write(const catalog::TableInfo& table, std::string_view scope,
                             std::string_view owner, const StopToken& stop) {
  std::vector<Segment> segments;
  KDB_RETURN_IF_ERROR(ForEachSegment(*deps_.store, nullptr, scope,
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
                       deps_.store->Get(Family::kMeta, retired, nullptr, &nothing));
  if (waits) {
    catalog::MetaChange change;
    change.batch.Delete(Family::kMeta, retired);
    KDB_RETURN_IF_ERROR(deps_.executor->Execute(std::move(change)));
  }
  KDB_RETURN_IF_ERROR(deps_.storages->WriteText(last.storage_id, path,
                                                ManifestJson(table, owner, segments), &stop));
  return ClearMark(scope);
}

Status ManifestWriter::ClearMark(std::string_view scope) {
  const std::string key = catalog::StaleManifestKey(scope);
  std::string nothing;
  KDB_ASSIGN_OR_RETURN(const bool marked, deps_.store->Get(Family::kMeta, key, nullptr, &nothing));
  if (marked) cleared_.batch.Delete(Family::kMeta, key);
  return cleared_.batch.bytes() < kBytesOfCommit ? Status() : Finish();
}

Status ManifestWriter::Finish() {
  if (cleared_.batch.empty()) return {};
  cleared_.durable = false;  // the manifests are then written once more
  return deps_.executor->Execute(std::exchange(cleared_, {}));
}

Result<bool> WriteStaleManifests(const FlushDeps& deps, std::string_view prefix,
                                 const StopToken& stop, const std::function<bool()>& gives_way) {
  const size_t kind_bytes = catalog::StaleManifestKey("").size();
  std::set<std::string> unreachable;
  ManifestWriter manifests(deps);
  Status first_failure;
  bool gave_way = false;
  storage::Iterator it =
      storage::WalkPrefix(*deps.store, Family::kMeta, catalog::StaleManifestKey(prefix), nullptr);
  for (; it.Valid() && !gave_way; it.Next()) {
    KDB_RETURN_IF_ERROR(stop.Check());
    Status written =
        WriteStaleManifest(deps, it.key().substr(kind_bytes), &manifests, &unreachable, stop);
    if (first_failure.ok()) first_failure = std::move(written);
    // Not after a failure, or the next call would never get behind that part.
    gave_way = first_failure.ok() && gives_way && gives_way();
  }
  KDB_RETURN_IF_ERROR(manifests.Finish());
  KDB_RETURN_IF_ERROR(it.status());
  KDB_RETURN_IF_ERROR(first_failure);
  return !gave_way;
}

Status MarkAllManifestsStale(const FlushDeps& deps, const StopToken& stop) {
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
