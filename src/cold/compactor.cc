#include "cold/compactor.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/fault_point.h"
#include "catalog/meta_keys.h"
#include "cold/manifest.h"
#include "cold/manifest_writer.h"
#include "storage/keys.h"

namespace kalamdb::cold {

using storage::Family;

namespace {

// A part that has got another storage or path leaves its directory when `merged` replaces the last
// segments there. No record names that directory afterwards, so its manifest goes with them.
Status RetireManifests(const storage::HotStore& store, const std::string& scope,
                       const std::vector<Segment>& replaced, const Segment& merged,
                       catalog::MetaChange* change) {
  std::set<std::pair<std::string, std::string>> left;  // storage and directory
  for (const Segment& old : replaced) left.emplace(old.storage_id, old.directory());
  left.erase({merged.storage_id, merged.directory()});
  if (left.empty()) return {};
  KDB_RETURN_IF_ERROR(ForEachSegment(
      store, nullptr, scope, [&](std::string_view, const Segment& other) -> Result<bool> {
        const bool stays =
            other.after < replaced.front().after || other.after > replaced.back().after;
        if (stays) left.erase({other.storage_id, other.directory()});
        return true;
      }));
  for (const auto& [storage_id, directory] : left) {
    change->batch.Put(Family::kMeta,
                      catalog::OldFileKey(storage_id, directory + "/" + kManifestName), scope);
  }
  return {};
}

// Whether the file lies in a former storage, has rows that an interrupted flush left in it, or has
// other columns than the table has now. The file keeps the values of dropped columns, and DuckDB
// cannot convert every type.
bool IsOutdated(const catalog::TableInfo& table, const std::string& storage_id,
                const Segment& segment) {
  if (segment.storage_id != storage_id || segment.until < segment.file_until) return true;
  const Schema* const written = table.version(segment.schema_version);
  if (segment.rows == 0 || written == nullptr) return false;
  const auto is_same = [](const Column& a, const Column& b) {
    return a.id == b.id && a.type == b.type;
  };
  return !std::ranges::equal(written->columns(), table.schema->columns(), is_same);
}

}  // namespace

Result<Compacted> Compactor::Compact(const catalog::TablePtr& table, size_t max_segments,
                                     const StopToken& stop) {
  std::vector<std::string> scopes;
  KDB_RETURN_IF_ERROR(ForEachSegment(*deps_.store, nullptr, storage::TablePrefix(table->id),
                                     [&](std::string_view scope, const Segment&) -> Result<bool> {
                                       if (scopes.empty() || scopes.back() != scope) {
                                         scopes.emplace_back(scope);
                                       }
                                       return true;
                                     }));
  // Failures that are many and slow, and not for lack of memory, mean that the storage or the disk
  // fails. Quick ones, as of missing files, must not keep the owners behind them from their merge.
  constexpr size_t kMostFailures = 3;
  constexpr int64_t kMostFailingMicros = 1'000'000;
  size_t failures = 0;
  int64_t failing_micros = 0;
  Compacted compacted;
  for (const std::string& scope : scopes) {
    if (max_segments != 0 && oversized_.PausedUntil(scope) > deps_.clock->WallMillis()) continue;
    const int64_t began = deps_.clock->MonotonicMicros();
    Status merged = CompactPart(table, scope, max_segments, stop, &compacted);
    if (EndsWork(merged, stop)) return merged;
    oversized_.Record(scope, merged, deps_.clock->WallMillis());
    if (!merged.ok() && merged.code() != ErrorCode::kLimit) {
      ++failures;
      failing_micros += deps_.clock->MonotonicMicros() - began;
    }
    if (compacted.first_failure.ok()) compacted.first_failure = std::move(merged);
    if (failures >= kMostFailures && failing_micros >= kMostFailingMicros) break;
  }
  return compacted;
}

// Each group has as many segments as fit into one file.
Result<std::vector<Compactor::Group>> Compactor::Groups(std::vector<Segment> segments,
                                                        const std::string& scope,
                                                        const storage::Snapshot& snapshot,
                                                        uint64_t most_bytes) const {
  std::vector<Group> groups;
  int64_t after = 0;
  for (Segment& segment : segments) {
    uint64_t superseded = 0;
    KDB_RETURN_IF_ERROR(
        ForEachSuperseded(*deps_.store, &snapshot, scope, after, segment.until, [&](int64_t) {
          ++superseded;
          return Status();
        }));
    const uint64_t left = segment.rows - std::min(segment.rows, superseded);
    const uint64_t bytes = left == 0 ? 0 : segment.bytes * left / segment.rows;
    if (groups.empty() || groups.back().rows + left > kRowsPerSegment ||
        groups.back().bytes + bytes > most_bytes) {
      groups.emplace_back().marks_after = after;
    }
    after = segment.until;
    Group& group = groups.back();
    group.rows += left;
    group.bytes += bytes;
    group.superseded += superseded;
    group.segments.push_back(std::move(segment));
  }
  return groups;
}

Status Compactor::CompactPart(const catalog::TablePtr& table, const std::string& scope,
                              size_t max_segments, const StopToken& stop, Compacted* compacted) {
  const storage::SnapshotPtr snapshot = deps_.store->GetSnapshot();
  std::vector<Segment> segments;
  KDB_RETURN_IF_ERROR(ForEachSegment(*deps_.store, snapshot.get(), scope,
                                     [&](std::string_view, const Segment& segment) -> Result<bool> {
                                       segments.push_back(segment);
                                       return true;
                                     }));
  if (segments.size() <= max_segments) return {};
  storage::OwnedKey part;
  if (!part.Read(scope)) return Corruption("the key of a segment is damaged");
  const bool asked_for = max_segments == 0;
  const size_t count = segments.size();
  KDB_ASSIGN_OR_RETURN(const catalog::StorageInfo target,
                       deps_.storages->For(*table, part.owner, deps_.storage_of_user));
  KDB_ASSIGN_OR_RETURN(
      const std::vector<Group> groups,
      Groups(std::move(segments), scope, *snapshot, BytesPerSegment(deps_, target)));
  // Full files do not count, or else each flush of a large part would rewrite its last file.
  if (count - (groups.size() - 1) <= max_segments) return {};
  KDB_ASSIGN_OR_RETURN(uint64_t number, NextNumber(deps_, snapshot.get(), scope));
  bool merged = false;
  for (const Group& group : groups) {
    const bool worthwhile =
        group.segments.size() > 1 ||
        (asked_for && (group.superseded != 0 || IsOutdated(*table, target.id, group.segments[0])));
    if (!worthwhile) continue;
    KDB_RETURN_IF_ERROR(stop.Check());
    KDB_RETURN_IF_ERROR(
        Merge(table, scope, part.owner, group, number++, snapshot, stop, compacted));
    merged = true;
  }
  // An explicit compaction also restores a lost manifest.json.
  if (!merged && !asked_for) return {};
  ManifestWriter manifest(deps_);
  KDB_RETURN_IF_ERROR(manifest.Write(*table, scope, part.owner, stop));
  return manifest.Finish();
}

Status Compactor::Merge(const catalog::TablePtr& table, const std::string& scope,
                        const std::string& owner, const Group& group, uint64_t number,
                        const storage::SnapshotPtr& snapshot, const StopToken& stop,
                        Compacted* compacted) {
  // The new file would give damaged values a good checksum, and replace the good copies of other
  // nodes.
  for (const Segment& old : group.segments) deps_.storages->CheckAgain(old);
  // Whatever is alive in that range of _seq is in one of these segments.
  const RowsToWrite rows{table, owner, snapshot, group.segments.front().after,
                         group.segments.back().until};
  KDB_ASSIGN_OR_RETURN(const Segment segment, WriteSegment(deps_, rows, number, stop));
  FaultPoint("compact-written");
  const PartFile file{scope, &segment};
  if (const Status saved = SaveSegments(deps_, {&file, 1}, stop); !saved.ok()) {
    deps_.storages->Discard(segment);
    return saved;
  }
  FaultPoint("compact-synced");
  catalog::MetaChange change;
  for (const Segment& old : group.segments) {
    change.batch.Delete(Family::kMeta, catalog::SegmentKey(scope, old.after));
    change.batch.Put(Family::kMeta, catalog::OldFileKey(old.storage_id, old.path), scope);
  }
  KDB_RETURN_IF_ERROR(RetireManifests(*deps_.store, scope, group.segments, segment, &change));
  // An empty segment stays too, so that its file number is not used again.
  NameSegment(scope, segment, &change.batch);
  const Status committed = deps_.executor->Execute(std::move(change));
  if (!committed.ok()) {
    if (committed.code() != ErrorCode::kOutcomeUnknown) deps_.storages->Discard(segment);
    return committed;
  }
  FaultPoint("compact-committed");
  compacted->before += group.segments.size();
  ++compacted->after;
  uint64_t rows_before = 0;
  for (const Segment& old : group.segments) rows_before += old.rows;
  compacted->dropped_rows += std::min(group.superseded, rows_before - segment.rows);
  return DeleteMarks(scope, group, *snapshot, stop);
}

// There may be millions, so they go in steps. Those that an interruption leaves hide no row, and go
// with the next merge.
Status Compactor::DeleteMarks(const std::string& scope, const Group& group,
                              const storage::Snapshot& snapshot, const StopToken& stop) {
  constexpr size_t kBytesOfStep = 64 << 10;
  catalog::MetaChange step;
  const auto commit = [&]() -> Status {
    KDB_RETURN_IF_ERROR(stop.Check());
    step.durable = false;
    return deps_.executor->Execute(std::exchange(step, {}));
  };
  KDB_RETURN_IF_ERROR(
      ForEachSuperseded(*deps_.store, &snapshot, scope, group.marks_after,
                        group.segments.back().until, [&](int64_t seq) {
                          step.batch.Delete(Family::kMeta, catalog::SupersededKey(scope, seq));
                          return step.batch.bytes() < kBytesOfStep ? Status() : commit();
                        }));
  return step.batch.empty() ? Status() : commit();
}

}  // namespace kalamdb::cold
