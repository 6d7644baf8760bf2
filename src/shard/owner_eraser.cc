#include "shard/owner_eraser.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "base/work_meter.h"
#include "catalog/meta_keys.h"
#include "catalog/write_cost.h"
#include "shard/file_references.h"
#include "shard/purge_queue.h"
#include "shard/shard_map.h"
#include "storage/keys.h"
#include "storage/row_walk.h"
#include "types/row_codec.h"

namespace kalamdb::shard {
namespace {

using storage::Family;

constexpr size_t kTraceBytesOfStep = 64 << 10;
// Ranges with less than this between them are joined, or each would rewrite the file that they
// share.
constexpr uint64_t kJoinedBytes = 2 << 20;

// The index numbers that the table no longer uses. DROP INDEX leaves their entries in the files.
void AddDroppedIndexes(const catalog::TableOutline& table, std::vector<storage::KeyRange>* ranges) {
  std::vector<uint32_t> used = {kFileReferenceIndex, table.last_index + 1};
  for (const catalog::IndexInfo& index : table.indexes) used.push_back(index.number);
  std::ranges::sort(used);
  for (size_t i = 1; i < used.size(); ++i) {
    if (used[i] - used[i - 1] <= 1) continue;
    for (const Family family : {Family::kSeqs, Family::kPostings}) {
      ranges->push_back({family, storage::IndexPrefix(table.id, used[i - 1] + 1),
                         storage::IndexPrefix(table.id, used[i])});
    }
  }
}

Status AddDroppedIndexes(catalog::Catalog* catalog, std::vector<storage::KeyRange>* ranges) {
  return catalog->ForEachOutline("", [&](const catalog::TableOutline& table) {
    if (table.owned()) AddDroppedIndexes(table, ranges);
    return true;
  });
}

}  // namespace

Result<size_t> OwnerEraser::Erase(const StopToken& stop) {
  // A long write of the owner may still wait in the queue.
  Command barrier;
  barrier.is_barrier = true;
  barrier.fenced_owner = fence_ = std::make_shared<const std::string>(owner_);
  KDB_RETURN_IF_ERROR(executor_->Execute(std::move(barrier)).status);
  KDB_ASSIGN_OR_RETURN(const std::vector<TableId> tables, OwnedTables());
  size_t rows = 0;
  for (const TableId id : tables) {
    KDB_ASSIGN_OR_RETURN(const size_t erased, EraseRows(id, stop));
    rows += erased;
    if (erased == 0) continue;
    // The writer cannot compute the index entries of flushed rows, so they still exist and lead to
    // no row. EraseTraces deletes them too, in case this run is interrupted first.
    catalog::MetaChange change;
    KDB_RETURN_IF_ERROR(DeleteEntries(id, &change.batch));
    if (!change.batch.empty()) KDB_RETURN_IF_ERROR(executor_->Execute(std::move(change)));
  }
  KDB_RETURN_IF_ERROR(EraseTraces(tables, stop));
  return rows;
}

Result<std::vector<std::string>> OwnerEraser::Scopes() const {
  KDB_ASSIGN_OR_RETURN(const std::vector<TableId> tables, OwnedTables());
  std::vector<std::string> scopes;
  for (const TableId id : tables) scopes.push_back(storage::OwnerPrefix(id, owner_));
  return scopes;
}

Result<std::vector<storage::KeyRange>> OwnerEraser::Ranges() const {
  std::vector<storage::KeyRange> ranges;
  KDB_ASSIGN_OR_RETURN(const std::vector<TableId> tables, OwnedTables());
  for (const TableId id : tables) {
    const std::string scope = storage::OwnerPrefix(id, owner_);
    const std::string end = storage::PrefixEnd(scope);
    ranges.push_back({Family::kRows, scope, end});
    ranges.push_back({Family::kSeqs, scope, end});
    KDB_ASSIGN_OR_RETURN(const std::vector<storage::KeyRange> indexes, IndexRanges(id));
    ranges.insert(ranges.end(), indexes.begin(), indexes.end());
  }
  KDB_RETURN_IF_ERROR(AddDroppedIndexes(catalog_, &ranges));
  KDB_RETURN_IF_ERROR(AddDroppedTables(&ranges));
  ranges.push_back({Family::kSeqs, PurgeQueueBegin(), PurgeQueueEnd(INT64_MAX)});
  // The account and its horizons: all of a small family.
  ranges.push_back({Family::kMeta, std::string(1, '\0'), std::string(1, '\xff')});
  return ranges;
}

// Adds the ranges of all table ids that are not in use. The clean-up of a dropped table leaves its
// rows in the files when they are few.
Status OwnerEraser::AddDroppedTables(std::vector<storage::KeyRange>* ranges) const {
  std::vector<TableId> used = {0, std::numeric_limits<TableId>::max()};
  const auto note = [&used](const auto& table_or_topic) {
    used.push_back(table_or_topic.id);
    return true;
  };
  KDB_RETURN_IF_ERROR(catalog_->ForEachOutline("", note));
  KDB_RETURN_IF_ERROR(catalog_->ForEachTopic(note));
  std::ranges::sort(used);
  for (const Family family : storage::kFamiliesOfTables) {
    const size_t first = ranges->size();
    for (size_t i = 1; i < used.size(); ++i) {
      if (used[i] - used[i - 1] <= 1) continue;
      storage::KeyRange gap{family, storage::TablePrefix(used[i - 1] + 1),
                            storage::TablePrefix(used[i])};
      if (ranges->size() > first &&
          store_->ApproximateBytes(family, ranges->back().end, gap.begin).files < kJoinedBytes) {
        ranges->back().end = std::move(gap.end);
      } else {
        ranges->push_back(std::move(gap));
      }
    }
  }
  return {};
}

Result<std::vector<TableId>> OwnerEraser::OwnedTables() const {
  std::vector<TableId> ids;
  KDB_RETURN_IF_ERROR(catalog_->ForEachOutline("", [&](const catalog::TableOutline& table) {
    if (table.owned()) ids.push_back(table.id);
    return true;
  }));
  return ids;
}

// The owner's entries in the indexes of a table, and its references to files.
Result<std::vector<storage::KeyRange>> OwnerEraser::IndexRanges(TableId id) const {
  std::vector<storage::KeyRange> ranges;
  KDB_ASSIGN_OR_RETURN(const catalog::TablePtr table, catalog_->FindTableOrNull(id));
  if (table == nullptr) return ranges;  // its own clean-up erases them
  const auto add = [&](Family family, uint32_t index) {
    const std::string entries = storage::IndexPrefix(id, index, owner_);
    ranges.push_back({family, entries, storage::PrefixEnd(entries)});
  };
  for (const catalog::IndexInfo& index : table->indexes) add(index.family, index.number);
  if (std::ranges::any_of(table->versions, &Schema::has_files)) {
    add(Family::kSeqs, kFileReferenceIndex);
  }
  return ranges;
}

Status OwnerEraser::DeleteEntries(TableId id, storage::WriteBatch* batch) const {
  KDB_ASSIGN_OR_RETURN(const std::vector<storage::KeyRange> indexes, IndexRanges(id));
  for (const storage::KeyRange& range : indexes)
    batch->DeleteRange(range.family, range.begin, range.end);
  return {};
}

Result<size_t> OwnerEraser::EraseRows(TableId id, const StopToken& stop) {
  storage::RowRange all = storage::RowsWithPrefix(storage::OwnerPrefix(id, owner_));
  all.with_tombstones = true;
  WorkMeter work(&stop);
  size_t rows = 0;
  while (true) {
    KDB_ASSIGN_OR_RETURN(const catalog::TablePtr table, catalog_->FindTableOrNull(id));
    if (table == nullptr) return rows;  // its own clean-up erases them
    const bool stream = table->kind == TableKind::kStream;
    RowCommand part{table, owner_, {}, false};
    catalog::StoredRow values(*table);
    storage::RowWalk walk(*store_, all, store_->GetSnapshot(), &work);
    for (size_t bytes = 0; part.writes.size() < kBackgroundWrites && bytes < kBackgroundBytes;) {
      KDB_ASSIGN_OR_RETURN(const bool found, walk.Next());
      if (!found) break;
      KDB_ASSIGN_OR_RETURN(const RowView row, RowView::Parse(walk.row()));
      bytes += walk.row().size();
      if (catalog::HasEntries(*table) && !row.deleted() && !row.cold() &&
          values.Set(walk.row()).ok()) {
        bytes += catalog::MeasureEntries(*table, {&values, nullptr}, walk.key().size()).bytes;
      }
      RowWrite& erase = part.writes.emplace_back();
      erase.op = stream ? WriteOp::kStreamDelete : WriteOp::kErase;
      if (!stream) erase.key = walk.key();
      erase.expected_seq = row.seq();
    }
    const size_t step = part.writes.size();
    if (step == 0) return rows;
    KDB_RETURN_IF_ERROR(stop.Check());
    Command command;
    command.rows.push_back(std::move(part));
    command.is_background = true;
    const Status status = executor_->Execute(std::move(command)).status;
    if (status.code() == ErrorCode::kRetry) continue;  // the table was altered at this moment
    KDB_RETURN_IF_ERROR(status);
    rows += step;
  }
}

// A transaction deletes the entries of an index that it drops in a second commit, which a crash can
// prevent.
Status OwnerEraser::DeleteLeftEntries(storage::WriteBatch* batch) const {
  std::vector<storage::KeyRange> dropped;
  KDB_RETURN_IF_ERROR(AddDroppedIndexes(catalog_, &dropped));
  for (const storage::KeyRange& range : dropped) {
    storage::Iterator it = store_->NewIterator(range.family, range.begin, range.end, nullptr);
    it.SeekToFirst();
    KDB_RETURN_IF_ERROR(it.status());
    if (it.Valid()) batch->DeleteRange(range.family, range.begin, range.end);
  }
  return {};
}

// Index entries, horizons, and the queue of what is to be purged.
Status OwnerEraser::EraseTraces(const std::vector<TableId>& tables, const StopToken& stop) {
  catalog::MetaChange change;
  KDB_RETURN_IF_ERROR(DeleteLeftEntries(&change.batch));
  for (const TableId id : tables) {
    const std::string scope = storage::OwnerPrefix(id, owner_);
    KDB_ASSIGN_OR_RETURN(const int64_t horizon, Horizon(*store_, nullptr, scope));
    if (horizon != 0) change.batch.Delete(Family::kMeta, catalog::HorizonKey(scope));
    KDB_RETURN_IF_ERROR(DeleteEntries(id, &change.batch));
  }
  storage::Iterator it =
      store_->NewIterator(Family::kSeqs, PurgeQueueBegin(), PurgeQueueEnd(INT64_MAX), nullptr);
  for (it.SeekToFirst(); it.Valid(); it.Next()) {
    KDB_RETURN_IF_ERROR(stop.Check());
    KDB_ASSIGN_OR_RETURN(const PurgeEntry entry, ReadPurgeEntry(it.key(), it.value()));
    if (entry.owner != owner_) continue;
    change.batch.Delete(Family::kSeqs, it.key());
    if (change.batch.bytes() < kTraceBytesOfStep) continue;
    KDB_RETURN_IF_ERROR(executor_->Execute(std::exchange(change, {})));
  }
  KDB_RETURN_IF_ERROR(it.status());
  return change.batch.empty() ? Status() : executor_->Execute(std::move(change));
}

}  // namespace kalamdb::shard
