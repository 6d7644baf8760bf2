#include "cold/flusher.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "base/fault_point.h"
#include "base/snowflake.h"
#include "base/work_meter.h"
#include "catalog/conflicts.h"
#include "cold/manifest_writer.h"
#include "cold/segment_paths.h"
#include "shard/background_pace.h"
#include "shard/shard_map.h"
#include "storage/keys.h"
#include "storage/row_walk.h"
#include "types/row_codec.h"

namespace kalamdb::cold {
namespace {

using storage::Family;

// Files that are synced together, and whose rows are then moved: a snapshot is held so long.
constexpr size_t kFilesPerRound = 256;
constexpr uint64_t kRowsPerRound = kRowsPerSegment;

void Skip(std::string_view owner, const Status& failure, Flushed* flushed) {
  if (flushed->failed_parts++ != 0) return;
  const std::string whose = owner.empty() ? "" : fmt::format("Failed to flush user {}: ", owner);
  flushed->first_failure = {failure.code(), whose + std::string(failure.message())};
}

Result<int64_t> SeqOfKey(std::string_view key, std::string_view scope) {
  if (key.size() != scope.size() + sizeof(int64_t))
    return Corruption("the key of a _seq is damaged");
  return static_cast<int64_t>(LoadBigEndian64(key.data() + scope.size()));
}

storage::RowRange SeqRange(std::string_view scope, int64_t after, int64_t until) {
  storage::RowRange range;
  range.prefix = range.lower = range.upper = scope;
  storage::AppendSeqKey(&range.lower, after + 1);
  storage::AppendSeqKey(&range.upper, until + 1);
  range.by_seq = true;
  return range;
}

}  // namespace

Result<Flusher::Pending> Flusher::FindPending(const storage::Snapshot* snapshot,
                                              std::string_view scope, int64_t after,
                                              uint64_t most) const {
  Pending pending;
  std::string lower(scope);
  storage::AppendSeqKey(&lower, after + 1);
  storage::Iterator it =
      deps_.store->NewIterator(Family::kSeqs, lower, storage::PrefixEnd(scope), snapshot);
  for (it.SeekToFirst(); it.Valid() && pending.rows < most; it.Next()) {
    KDB_ASSIGN_OR_RETURN(pending.last_seq, SeqOfKey(it.key(), scope));
    if (pending.rows++ == 0) pending.first_seq = pending.last_seq;
  }
  KDB_RETURN_IF_ERROR(it.status());
  return pending;
}

Status Flusher::ForEachPart(
    const catalog::TableInfo& table, const storage::Snapshot* snapshot, std::string from,
    const std::function<Result<bool>(const storage::OwnedKey& part, int64_t after)>& visit) const {
  const std::string end = storage::IndexesPrefix(table.id);
  storage::Iterator it = deps_.store->NewIterator(Family::kSeqs, from, end, snapshot);
  storage::OwnedKey part;
  for (it.SeekToFirst(); it.Valid();) {
    const std::string first(it.key());
    if (!part.Read(first)) return Corruption("the key of a _seq is damaged");
    KDB_ASSIGN_OR_RETURN(const std::optional<Segment> last,
                         LastSegment(*deps_.store, snapshot, part.scope));
    const int64_t after = last ? last->until : 0;
    std::string behind(part.scope);
    storage::AppendSeqKey(&behind, after + 1);
    it.Seek(behind);
    if (it.Valid() && it.key().starts_with(part.scope)) {
      KDB_ASSIGN_OR_RETURN(const bool more, visit(part, after));
      if (!more) return {};
      it.Seek(storage::PrefixEnd(part.scope));
    }
  }
  return it.status();
}

Result<bool> Flusher::HasRows(const storage::SnapshotPtr& snapshot, std::string_view scope,
                              int64_t after, int64_t until) const {
  WorkMeter work(nullptr);
  return storage::RowWalk(*deps_.store, SeqRange(scope, after, until), snapshot, &work).Next();
}

Result<std::optional<int64_t>> Flusher::EndOfNextFile(const storage::SnapshotPtr& snapshot,
                                                      std::string_view scope,
                                                      const Pending& pending, uint64_t most_bytes,
                                                      const StopToken& stop) const {
  constexpr uint64_t kSampledRows = 256;
  WorkMeter work(&stop);
  storage::RowWalk walk(*deps_.store, SeqRange(scope, pending.first_seq - 1, pending.last_seq),
                        snapshot, &work);
  uint64_t rows = 0, bytes = 0;
  // Most tables are far below the limit, and their first rows show that.
  while (rows != kSampledRows || bytes / rows * pending.rows > most_bytes) {
    KDB_ASSIGN_OR_RETURN(const bool found, walk.Next());
    if (!found) break;
    ++rows;
    bytes += walk.row().size();
    if (bytes < most_bytes) continue;
    KDB_ASSIGN_OR_RETURN(const RowView last, RowView::Parse(walk.row()));
    return std::optional(last.seq());
  }
  return rows == 0 ? std::nullopt : std::optional(pending.last_seq);
}

void Flusher::Discard(std::span<const NewSegment> files) const {
  for (const NewSegment& file : files) deps_.storages->Discard(file.segment);
}

Result<bool> Flusher::HasRowsToFlush(const catalog::TableInfo& table) const {
  bool found = false;
  const storage::SnapshotPtr snapshot = deps_.store->GetSnapshot();
  KDB_RETURN_IF_ERROR(ForEachPart(
      table, snapshot.get(), storage::TablePrefix(table.id),
      [&](const storage::OwnedKey& part, int64_t after) -> Result<bool> {
        KDB_ASSIGN_OR_RETURN(found, HasRows(snapshot, part.scope, after, INT64_MAX - 1));
        return !found;
      }));
  return found;
}

Result<bool> Flusher::IsDue(const FlushRule& rule, const storage::Snapshot* snapshot,
                            std::string_view scope, int64_t after, Flushed* flushed) const {
  const uint64_t enough =
      rule.rows == UINT64_MAX ? rule.least_rows : std::max(rule.rows, rule.least_rows);
  KDB_ASSIGN_OR_RETURN(const Pending pending, FindPending(snapshot, scope, after, enough));
  const int64_t first_millis = SnowflakeMillis(pending.first_seq);
  const bool waits = pending.rows >= rule.least_rows;  // only for the interval
  if (pending.rows < rule.rows && !(waits && first_millis < rule.changed_before_millis)) {
    if (waits) flushed->oldest_left_millis = std::min(flushed->oldest_left_millis, first_millis);
    return false;
  }
  const int64_t until = oversized_.PausedUntil(scope);
  if (!rule.automatic || until <= deps_.clock->WallMillis()) return true;
  flushed->paused_until_millis = std::min(flushed->paused_until_millis, until);
  return false;
}

Result<std::optional<Flusher::Backlog>> Flusher::BacklogBehind(
    const NewSegment& file, const std::optional<Backlog>& former,
    const storage::Snapshot* snapshot) const {
  const std::optional<Backlog> none;
  // Later changes do not count, or a flush beside many writes would never end.
  if (former) return file.segment.until < former->until ? former : none;
  std::string behind = file.scope;
  storage::AppendSeqKey(&behind, file.segment.until + 1);
  storage::Iterator it =
      deps_.store->NewIterator(Family::kSeqs, behind, storage::PrefixEnd(file.scope), snapshot);
  it.SeekToLast();
  KDB_RETURN_IF_ERROR(it.status());
  if (!it.Valid()) return none;
  KDB_ASSIGN_OR_RETURN(const int64_t last, SeqOfKey(it.key(), file.scope));
  return std::optional(Backlog{file.scope, last});
}

Result<Flushed> Flusher::Flush(const catalog::TablePtr& table, const FlushRule& rule,
                               const StopToken& stop) {
  Flushed flushed;
  std::string position = storage::TablePrefix(table->id);  // parts before it are done
  std::optional<Backlog> backlog;                          // of the last part of a round
  bool more = true;
  while (more) {
    const storage::SnapshotPtr snapshot = deps_.store->GetSnapshot();
    // The snapshot may have rows of a later version of the table.
    KDB_RETURN_IF_ERROR(catalog::CheckNotStale(*table));
    std::vector<NewSegment> written;
    uint64_t rows = 0;
    more = false;
    Status status = ForEachPart(
        *table, snapshot.get(), backlog ? backlog->scope : position,
        [&](const storage::OwnedKey& part, int64_t after) -> Result<bool> {
          KDB_RETURN_IF_ERROR(stop.Check());
          std::optional<Backlog> former = std::exchange(backlog, std::nullopt);
          if (former && former->scope != part.scope) former.reset();
          if (const auto known = tombstones_until_.find(part.scope);
              known != tombstones_until_.end()) {
            after = std::max(after, known->second);
          }
          if (!former) {
            KDB_ASSIGN_OR_RETURN(const bool due,
                                 IsDue(rule, snapshot.get(), part.scope, after, &flushed));
            if (!due) return true;
          }
          position = storage::PrefixEnd(part.scope);
          Result<std::optional<NewSegment>> file =
              WriteNextFile(table, part, after, snapshot, stop);
          if (EndsWork(file.status(), stop)) return file.status();
          oversized_.Record(part.scope, file.status(), deps_.clock->WallMillis());
          if (!file.ok()) Skip(part.owner, file.status(), &flushed);
          if (!file.ok() || !*file) return true;
          rows += written.emplace_back(std::move(**file)).segment.rows;
          KDB_ASSIGN_OR_RETURN(backlog, BacklogBehind(written.back(), former, snapshot.get()));
          more = backlog || written.size() >= kFilesPerRound || rows >= kRowsPerRound;
          return !more;
        });
    FaultPoint("flush-written");
    if (status.ok()) status = Save(&written, stop, &flushed);
    FaultPoint("flush-synced");
    // If the backlog's file was not saved, the rest of that part is skipped.
    if (backlog && (written.empty() || written.back().scope != backlog->scope)) backlog.reset();
    if (status.ok() && written.empty()) continue;
    size_t named = 0;
    if (status.ok()) status = Move(table, written, snapshot, stop, &flushed, &named);
    if (status.code() != ErrorCode::kOutcomeUnknown) Discard(std::span(written).subspan(named));
    KDB_RETURN_IF_ERROR(status);
    FaultPoint("flush-moved");
    ManifestWriter manifests(deps_);
    for (const NewSegment& file : written) {
      const Status manifest = manifests.Write(*table, file.scope, file.owner, stop);
      if (manifest.ok()) continue;
      Skip(file.owner, manifest, &flushed);
      if (backlog && backlog->scope == file.scope) backlog.reset();
    }
    KDB_RETURN_IF_ERROR(manifests.Finish());
  }
  return flushed;
}

Result<std::optional<Flusher::NewSegment>> Flusher::WriteNextFile(
    const catalog::TablePtr& table, const storage::OwnedKey& part, int64_t after,
    const storage::SnapshotPtr& snapshot, const StopToken& stop) {
  const auto target = deps_.storages->For(*table, part.owner, deps_.storage_of_user);
  // WriteSegment reports a missing storage. A part with only tombstones needs none.
  const uint64_t most_bytes = target.ok() ? BytesPerSegment(deps_, *target) : UINT64_MAX;
  while (true) {
    KDB_ASSIGN_OR_RETURN(const Pending pending,
                         FindPending(snapshot.get(), part.scope, after, kRowsPerSegment));
    if (pending.rows == 0) return std::optional<NewSegment>();
    KDB_ASSIGN_OR_RETURN(const std::optional<int64_t> end,
                         EndOfNextFile(snapshot, part.scope, pending, most_bytes, stop));
    if (end) {
      KDB_ASSIGN_OR_RETURN(const uint64_t number, NextNumber(deps_, snapshot.get(), part.scope));
      KDB_ASSIGN_OR_RETURN(
          Segment segment,
          WriteSegment(deps_, {table, part.owner, snapshot, after, *end}, number, stop));
      return std::optional(NewSegment{std::string(part.scope), part.owner, std::move(segment)});
    }
    RememberTombstones(part.scope, pending);
    after = pending.last_seq;
  }
}

void Flusher::RememberTombstones(std::string_view scope, const Pending& pending) {
  constexpr uint64_t kManyTombstones = 1000;
  constexpr size_t kMostParts = 1024;
  if (pending.rows < kManyTombstones) return;
  if (tombstones_until_.size() == kMostParts) tombstones_until_.erase(tombstones_until_.begin());
  tombstones_until_[std::string(scope)] = pending.last_seq;
}

Status Flusher::Save(std::vector<NewSegment>* written, const StopToken& stop, Flushed* flushed) {
  std::map<std::string, std::vector<PartFile>> by_storage;
  for (const NewSegment& file : *written) {
    by_storage[file.segment.storage_id].push_back({file.scope, &file.segment});
  }
  std::map<std::string, Status> failed;  // by scope
  for (const auto& [storage_id, files] : by_storage) {
    for (std::span rest(files); !rest.empty();) {
      size_t refused = 0;
      const Status saved = SaveSegments(deps_, rest, stop, &refused);
      if (EndsWork(saved, stop)) return saved;
      if (saved.ok()) break;
      // A name that the store refuses is one owner's problem. Any other error is the storage's.
      const bool one = saved.reason() == Reason::kNameRefused;
      for (const PartFile& file : one ? rest.subspan(refused, 1) : rest) {
        failed.try_emplace(std::string(file.scope), saved);
      }
      rest = rest.subspan(one ? refused + 1 : rest.size());
    }
  }
  std::erase_if(*written, [&](const NewSegment& file) {
    const auto failure = failed.find(file.scope);
    if (failure == failed.end()) return false;
    deps_.storages->Discard(file.segment);
    Skip(file.owner, failure->second, flushed);
    return true;
  });
  return {};
}

Status Flusher::Move(const catalog::TablePtr& table, const std::vector<NewSegment>& written,
                     const storage::SnapshotPtr& snapshot, const StopToken& stop, Flushed* flushed,
                     size_t* named) {
  deps_.reader->NoteSegments();

  shard::BackgroundPace pace(deps_.executor);
  shard::Command command;
  size_t moves = 0, bytes = 0;  // of the command
  size_t reached = 0;           // files that the command names, and those before
  const auto commit = [&]() -> Status {
    if (moves == 0) return {};
    KDB_RETURN_IF_ERROR(stop.Check());
    moves = bytes = 0;
    KDB_RETURN_IF_ERROR(pace.Execute(std::exchange(command, {})));
    *named = reached;
    FaultPoint("flush-moving");
    return {};
  };
  // Says that the segment has the rows that the command moves.
  const auto reach = [&](const NewSegment& file, const Segment& so_far) {
    if (!command.meta) command.meta.emplace().durable = false;
    NameSegment(file.scope, so_far, &command.meta->batch);
    reached = static_cast<size_t>(&file - written.data()) + 1;
  };
  std::string row_key, row;
  for (const NewSegment& file : written) {
    Segment so_far = file.segment;
    std::string lower = file.scope, upper = file.scope;
    storage::AppendSeqKey(&lower, so_far.after + 1);
    storage::AppendSeqKey(&upper, file.segment.until + 1);
    // Tombstones are among them; the writer leaves those alone.
    storage::Iterator it = deps_.store->NewIterator(Family::kSeqs, lower, upper, snapshot.get());
    for (it.SeekToFirst(); it.Valid(); it.Next()) {
      if (command.rows.empty() || command.rows.back().owner != file.owner) {
        command.rows.push_back({table, file.owner, {}, false});
      }
      shard::RowWrite& move = command.rows.back().writes.emplace_back();
      move.op = shard::WriteOp::kMoveToSegment;
      move.key = it.value();
      move.expected_seq = so_far.until =
          static_cast<int64_t>(LoadBigEndian64(it.key().data() + file.scope.size()));
      // In a step of the usual size, the first row of each file tells how large the others are.
      if (moves == 0 || moves >= shard::kBackgroundWrites || !row_key.starts_with(file.scope)) {
        row_key.assign(file.scope).append(it.value());
        KDB_RETURN_IF_ERROR(
            deps_.store->Get(Family::kRows, row_key, snapshot.get(), &row).status());
      }
      flushed->moved_bytes += row.size();
      bytes += row.size();
      if (++moves < pace.writes() && bytes < shard::kBackgroundBytes) continue;
      reach(file, so_far);
      KDB_RETURN_IF_ERROR(commit());
    }
    KDB_RETURN_IF_ERROR(it.status());
    so_far.until = file.segment.until;
    reach(file, so_far);
    ++moves;
    flushed->rows += so_far.rows;
    flushed->bytes += so_far.bytes;
    ++flushed->files;
  }
  return commit();
}

Result<std::optional<Flusher::Directory>> Flusher::FindUnnamedFiles(std::string_view scope) const {
  std::optional<Directory> found;
  KDB_ASSIGN_OR_RETURN(const Pending pending, FindPending(nullptr, scope, 0, 1));
  KDB_ASSIGN_OR_RETURN(const std::optional<Segment> last,
                       LastSegment(*deps_.store, nullptr, scope));
  storage::OwnedKey part;
  if (pending.rows == 0 || last || !part.Read(scope)) return found;
  KDB_ASSIGN_OR_RETURN(const catalog::TablePtr table, deps_.catalog->FindTableById(part.table));
  KDB_ASSIGN_OR_RETURN(const catalog::StorageInfo storage,
                       deps_.storages->For(*table, part.owner, deps_.storage_of_user));
  if (InDirectory(storage)) {
    found =
        Directory{storage.id,
                  SegmentDirectory(storage, *table, part.owner, shard::ShardOf(*table, part.owner)),
                  table->schema->has_files()};
  }
  return found;
}

}  // namespace kalamdb::cold
