#include "cold/flusher.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "base/fault_point.h"
#include "base/snowflake.h"
#include "base/work_meter.h"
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
    const std::string_view key = it.key();
    if (key.size() != scope.size() + sizeof(int64_t))
      return Corruption("the key of a _seq is damaged");
    pending.last_seq = static_cast<int64_t>(LoadBigEndian64(key.data() + scope.size()));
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

Result<Flushed> Flusher::Flush(const catalog::TablePtr& table, const FlushRule& rule,
                               const StopToken& stop) {
  Flushed flushed;
  std::string position = storage::TablePrefix(table->id);  // parts before it are done
  bool more = true;
  while (more) {
    const storage::SnapshotPtr snapshot = deps_.store->GetSnapshot();
    std::vector<NewSegment> written;
    uint64_t rows = 0;
    more = false;
    Status status = ForEachPart(
        *table, snapshot.get(), position,
        [&](const storage::OwnedKey& part, int64_t after) -> Result<bool> {
          KDB_RETURN_IF_ERROR(stop.Check());
          if (const auto known = tombstones_until_.find(part.scope);
              known != tombstones_until_.end()) {
            after = std::max(after, known->second);
          }
          const uint64_t enough =
              rule.rows == UINT64_MAX ? rule.least_rows : std::max(rule.rows, rule.least_rows);
          KDB_ASSIGN_OR_RETURN(const Pending pending,
                               FindPending(snapshot.get(), part.scope, after, enough));
          const int64_t first_millis = SnowflakeMillis(pending.first_seq);
          const bool waits = pending.rows >= rule.least_rows;  // only for the interval
          if (pending.rows < rule.rows && !(waits && first_millis < rule.changed_before_millis)) {
            if (waits) {
              flushed.oldest_left_millis = std::min(flushed.oldest_left_millis, first_millis);
            }
            return true;
          }
          if (const int64_t until = oversized_.PausedUntil(part.scope);
              rule.automatic && until > deps_.clock->WallMillis()) {
            flushed.paused_until_millis = std::min(flushed.paused_until_millis, until);
            return true;
          }
          position = storage::PrefixEnd(part.scope);
          Result<std::vector<NewSegment>> files = WritePart(table, part, after, snapshot, stop);
          if (EndsWork(files.status(), stop)) return files.status();
          oversized_.Record(part.scope, files.status(), deps_.clock->WallMillis());
          if (!files.ok()) {
            Skip(part.owner, files.status(), &flushed);
            return true;
          }
          for (NewSegment& file : *files) {
            rows += file.segment.rows;
            written.push_back(std::move(file));
          }
          more = written.size() >= kFilesPerRound || rows >= kRowsPerRound;
          return !more;
        });
    FaultPoint("flush-written");
    if (status.ok()) status = Save(&written, stop, &flushed);
    FaultPoint("flush-synced");
    if (status.ok() && written.empty()) continue;
    size_t named = 0;
    if (status.ok()) status = Move(table, written, snapshot, stop, &flushed, &named);
    if (status.code() != ErrorCode::kOutcomeUnknown) Discard(std::span(written).subspan(named));
    KDB_RETURN_IF_ERROR(status);
    FaultPoint("flush-moved");
    ManifestWriter manifests(deps_);
    for (size_t i = 0; i < written.size(); ++i) {
      if (i + 1 < written.size() && written[i + 1].scope == written[i].scope) continue;
      const Status manifest = manifests.Write(*table, written[i].scope, written[i].owner, stop);
      if (!manifest.ok()) Skip(written[i].owner, manifest, &flushed);
    }
    KDB_RETURN_IF_ERROR(manifests.Finish());
  }
  return flushed;
}

Result<std::vector<Flusher::NewSegment>> Flusher::WritePart(const catalog::TablePtr& table,
                                                            const storage::OwnedKey& part,
                                                            int64_t after,
                                                            const storage::SnapshotPtr& snapshot,
                                                            const StopToken& stop) {
  KDB_ASSIGN_OR_RETURN(uint64_t number, NextNumber(deps_, snapshot.get(), part.scope));
  const auto target = deps_.storages->For(*table, part.owner, deps_.storage_of_user);
  // WriteSegment reports a missing storage. A part with only tombstones needs none.
  const uint64_t most_bytes = target.ok() ? BytesPerSegment(deps_, *target) : UINT64_MAX;
  std::vector<NewSegment> written;
  const auto write_all = [&]() -> Status {
    while (true) {
      KDB_ASSIGN_OR_RETURN(const Pending pending,
                           FindPending(snapshot.get(), part.scope, after, kRowsPerSegment));
      if (pending.rows == 0) return {};
      KDB_ASSIGN_OR_RETURN(const std::optional<int64_t> end,
                           EndOfNextFile(snapshot, part.scope, pending, most_bytes, stop));
      const RowsToWrite rows{table, part.owner, snapshot, after, end.value_or(pending.last_seq)};
      after = rows.until;
      if (!end && written.empty()) RememberTombstones(part.scope, pending);
      if (!end) continue;
      KDB_ASSIGN_OR_RETURN(Segment segment, WriteSegment(deps_, rows, number++, stop));
      written.push_back({std::string(part.scope), part.owner, std::move(segment)});
    }
  };
  const Status status = write_all();
  if (status.ok()) return written;
  Discard(written);
  return status;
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
  std::set<std::string_view> counted;  // a part may have several files
  std::erase_if(*written, [&](const NewSegment& file) {
    const auto failure = failed.find(file.scope);
    if (failure == failed.end()) return false;
    deps_.storages->Discard(file.segment);
    if (counted.insert(failure->first).second) Skip(file.owner, failure->second, flushed);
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
