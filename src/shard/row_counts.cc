#include "shard/row_counts.h"

#include <exception>
#include <future>
#include <limits>
#include <utility>

#include "base/bytes.h"
#include "catalog/counter_record.h"
#include "catalog/meta_keys.h"
#include "shard/shard_map.h"
#include "storage/keys.h"
#include "types/row_codec.h"

namespace kalamdb::shard {
namespace {

using storage::Family;

constexpr size_t kNumberBytes = sizeof(int64_t);

std::string PositionsKey() { return catalog::CounterKey(catalog::kRowCountsRecord); }

RowCount Sum(const RowCount& a, const RowCount& b) {
  return {a.rows + b.rows, a.tombstones + b.tombstones};
}

}  // namespace

Result<StoredRows> CountStoredRows(const storage::HotStore& store, std::string_view prefix,
                                   const storage::Snapshot* snapshot, const StopToken* stop) {
  StoredRows found;
  StopProbe probe(stop);
  storage::Iterator it =
      store.NewIterator(Family::kRows, prefix, storage::PrefixEnd(prefix), snapshot);
  for (it.SeekToFirst(); it.Valid(); it.Next()) {
    KDB_RETURN_IF_ERROR(probe.Step());
    KDB_ASSIGN_OR_RETURN(const RowView row, RowView::Parse(it.value()));
    ++(row.deleted() ? found.count.tombstones : found.count.rows);
    found.bytes += it.key().size() + it.value().size();
  }
  KDB_RETURN_IF_ERROR(it.status());
  return found;
}

Result<std::unique_ptr<RowCounts>> RowCounts::Open(storage::HotStore* store,
                                                   CommandExecutor* executor) {
  std::unique_ptr<RowCounts> counts(new RowCounts(store, executor));
  for (int i = 0; i < kShards; ++i) {
    counts->position_keys_.push_back(ShardCounterKey(i));
  }
  KDB_ASSIGN_OR_RETURN(const int64_t newest,
                       catalog::ReadCounter(*store, catalog::CounterKey(catalog::kTableIdCounter)));
  counts->newest_before_ = static_cast<TableId>(newest);

  std::string saved;
  KDB_ASSIGN_OR_RETURN(const bool found,
                       store->Get(Family::kMeta, PositionsKey(), nullptr, &saved));
  if (!found) return counts;
  if (saved.size() < kNumberBytes) return Corruption("the record of row counts is damaged");
  KDB_ASSIGN_OR_RETURN(const std::string positions, counts->ReadPositions());
  counts->era_ = LoadFixed<int64_t>(saved.data());
  if (std::string_view(saved).substr(kNumberBytes) == positions) {
    counts->saved_positions_ = positions;
  } else {
    ++counts->era_;
  }
  return counts;
}

Result<std::string> RowCounts::ReadPositions() const {
  std::string positions, value;
  for (const std::string& key : position_keys_) {
    KDB_ASSIGN_OR_RETURN(const bool found, store_->Get(Family::kMeta, key, nullptr, &value));
    if (found) {
      positions += value;
    } else {
      positions.append(kNumberBytes, '\0');
    }
  }
  return positions;
}

void RowCounts::Add(const CommitRecord& record) noexcept {
  TableId table = 0;
  RowCount change;
  for (size_t i = 0; i < record.changes(); ++i) {
    const ChangedRow row = record.change(i);
    if (const TableId id = LoadBigEndian32(row.scope.data()); id != table) {
      Add(table, std::exchange(change, {}));
      table = id;
    }
    switch (row.kind) {
      case RowChange::Kind::kInsert:
        ++change.rows;
        if (!row.old_row.empty()) --change.tombstones;
        break;
      case RowChange::Kind::kUpdate:
        break;
      case RowChange::Kind::kDelete:
        --change.rows;
        if (!row.new_row.empty()) ++change.tombstones;
        break;
      case RowChange::Kind::kPurge:
        --(row.old_row.empty() ? change.rows : change.tombstones);
        break;
    }
  }
  Add(table, change);
}

void RowCounts::Add(TableId table, const RowCount& change) noexcept {
  if (change.rows == 0 && change.tombstones == 0) return;
  const std::lock_guard lock(mutex_);
  try {
    RowCount& sum = entries_[table].changed;
    sum = Sum(sum, change);
  } catch (const std::exception&) {
    incomplete_ = true;
  }
}

void RowCounts::Forget(TableId table) {
  const std::lock_guard lock(mutex_);
  entries_.erase(table);
}

Result<std::optional<RowCount>> RowCounts::Before(TableId table) const {
  if (table > newest_before_) return std::optional(RowCount());
  if (saved_positions_.empty()) return std::optional<RowCount>();
  std::string record;
  KDB_ASSIGN_OR_RETURN(const bool found,
                       store_->Get(Family::kMeta, catalog::RowCountKey(table), nullptr, &record));
  if (!found) return std::optional<RowCount>();
  if (record.size() != 3 * kNumberBytes) return Corruption("a saved row count is damaged");
  if (LoadFixed<int64_t>(record.data()) != era_) return std::optional<RowCount>();
  return std::optional(RowCount{LoadFixed<int64_t>(record.data() + kNumberBytes),
                                LoadFixed<int64_t>(record.data() + 2 * kNumberBytes)});
}

Result<std::optional<RowCount>> RowCounts::Find(TableId table) const {
  Entry entry;
  {
    const std::lock_guard lock(mutex_);
    if (incomplete_) return std::optional<RowCount>();
    if (const auto it = entries_.find(table); it != entries_.end()) entry = it->second;
  }
  if (!entry.before) {
    KDB_ASSIGN_OR_RETURN(entry.before, Before(table));
  }
  if (!entry.before) return std::optional<RowCount>();
  return std::optional(Sum(*entry.before, entry.changed));
}

Result<RowCount> RowCounts::Count(TableId table, const StopToken* stop) {
  // Between two commits, so that the snapshot and the changes that were added up are of one moment.
  storage::SnapshotPtr snapshot;
  RowCount changed;
  const auto taken = std::make_shared<std::promise<void>>();  // this frame may end within set_value
  bool between_commits = false;  // not so when the command is refused, as on a follower
  Command moment;
  moment.done = [&, taken](const CommandOutcome& outcome) {
    between_commits = outcome.status.ok();
    try {
      const std::lock_guard lock(mutex_);
      changed = entries_[table].changed;
      snapshot = store_->GetSnapshot();
    } catch (const std::exception&) {
      // Without a snapshot there is nothing to count.
    }
    taken->set_value();
  };
  const std::future<void> done = taken->get_future();
  executor_->Submit(std::move(moment));
  done.wait();
  if (snapshot == nullptr) return NotEnoughMemory();

  KDB_ASSIGN_OR_RETURN(const StoredRows found,
                       CountStoredRows(*store_, storage::TablePrefix(table), snapshot.get(), stop));
  const std::lock_guard lock(mutex_);
  // Without an entry the table was dropped meanwhile.
  if (const auto it = entries_.find(table); between_commits && it != entries_.end()) {
    it->second.before =
        RowCount{found.count.rows - changed.rows, found.count.tombstones - changed.tombstones};
  }
  return found.count;
}

Status RowCounts::Save() {
  if (incomplete_) return {};
  KDB_ASSIGN_OR_RETURN(const std::string positions, ReadPositions());
  Command command;
  storage::WriteBatch& batch = command.meta.emplace().batch;
  for (const auto& [table, entry] : entries_) {
    KDB_ASSIGN_OR_RETURN(const std::optional<RowCount> count, Find(table));
    if (!count) continue;
    std::string record;
    AppendFixed<int64_t>(&record, era_);
    AppendFixed<int64_t>(&record, count->rows);
    AppendFixed<int64_t>(&record, count->tombstones);
    batch.Put(Family::kMeta, catalog::RowCountKey(table), record);
  }
  if (batch.empty() && positions == saved_positions_) return {};
  std::string saved;
  AppendFixed<int64_t>(&saved, era_);
  batch.Put(Family::kMeta, PositionsKey(), saved + positions);
  KDB_RETURN_IF_ERROR(executor_->Execute(std::move(command)).status);
  // From here on as after a restart that read the saved counts.
  entries_.clear();
  newest_before_ = std::numeric_limits<TableId>::max();
  saved_positions_ = positions;
  return {};
}

}  // namespace kalamdb::shard
