#include "shard/purger.h"

#include <map>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "catalog/meta_keys.h"
#include "types/row_codec.h"

namespace kalamdb::shard {
namespace {

using storage::Family;

constexpr size_t kQueuedBytesOfStep = 64 << 10;

}  // namespace

Status Purger::QueueOldTombstones(const std::atomic<bool>& stopped) {
  const std::string mark = catalog::CounterKey(catalog::kPurgeQueueMark);
  std::string ignored;
  KDB_ASSIGN_OR_RETURN(const bool done, store_->Get(Family::kMeta, mark, nullptr, &ignored));
  if (done) return {};
  catalog::MetaChange change;
  catalog::TablePtr table;
  storage::OwnedKey key;
  storage::Iterator it = store_->NewIterator(Family::kRows, "", "", nullptr);
  for (it.SeekToFirst(); it.Valid() && !stopped; it.Next()) {
    if (it.key().size() < sizeof(TableId) || !IsTombstone(it.value())) continue;
    const TableId id = LoadBigEndian32(it.key().data());
    if (table == nullptr || table->id != id) {
      KDB_ASSIGN_OR_RETURN(table, catalog_->FindTableOrNull(id));
      if (table == nullptr) continue;
    }
    if (!key.Read(it.key())) return Corruption("the key of a row is damaged");
    KDB_ASSIGN_OR_RETURN(const RowView row, RowView::Parse(it.value()));
    QueuePurge(PurgeDue(rules_, *table, row.seq()), key.scope, key.rest, row.seq(), &change.batch);
    if (change.batch.bytes() < kQueuedBytesOfStep) continue;
    KDB_RETURN_IF_ERROR(executor_->Execute(std::exchange(change, {})));
  }
  KDB_RETURN_IF_ERROR(it.status());
  if (!stopped) change.batch.Put(Family::kMeta, mark, std::string(sizeof(int64_t), '\0'));
  return change.batch.empty() ? Status() : executor_->Execute(std::move(change));
}

Result<std::optional<int64_t>> Purger::NextDue() const {
  storage::Iterator it =
      store_->NewIterator(Family::kSeqs, position_, PurgeQueueEnd(INT64_MAX), nullptr);
  it.SeekToFirst();
  KDB_RETURN_IF_ERROR(it.status());
  if (!it.Valid()) return std::optional<int64_t>();
  KDB_ASSIGN_OR_RETURN(const PurgeEntry first, ReadPurgeEntry(it.key(), it.value()));
  return std::optional<int64_t>(first.due_millis);
}

Result<size_t> Purger::Step(int64_t now_millis, Purged* purged) {
  // The clock was set back: what is queued now may be due before the place that was reached.
  if (PurgeQueueEnd(now_millis + 1) < position_) position_ = PurgeQueueBegin();
  Command command;
  catalog::MetaChange& worked_off = command.meta.emplace();
  worked_off.durable = false;
  // One part for each owner's part of a table.
  std::map<std::pair<TableId, std::string>, size_t> parts;
  Purged step;
  size_t entries = 0;
  size_t held_bytes = 0;  // of keys and rows, and of the definitions of their tables
  std::string position = position_;
  std::string row;
  storage::Iterator it =
      store_->NewIterator(Family::kSeqs, position_, PurgeQueueEnd(now_millis + 1), nullptr);
  for (it.SeekToFirst(); it.Valid() && entries < pace_.writes() && held_bytes < kBackgroundBytes;
       it.Next(), ++entries) {
    KDB_ASSIGN_OR_RETURN(PurgeEntry entry, ReadPurgeEntry(it.key(), it.value()));
    worked_off.batch.Delete(Family::kSeqs, it.key());
    position.assign(it.key()).push_back('\0');
    held_bytes += it.key().size();
    // Most often the writer finds the same, and all that it needs in memory.
    KDB_ASSIGN_OR_RETURN(
        const bool found,
        store_->Get(Family::kRows, storage::OwnerPrefix(entry.table, entry.owner) + entry.key,
                    nullptr, &row));
    if (!found) continue;
    KDB_ASSIGN_OR_RETURN(const RowView newest, RowView::Parse(row));
    if (newest.seq() != entry.seq) continue;
    const auto [part, is_new] = parts.try_emplace({entry.table, entry.owner}, command.rows.size());
    if (is_new) {
      KDB_ASSIGN_OR_RETURN(const catalog::TablePtr table, catalog_->FindTableOrNull(entry.table));
      if (table == nullptr) {
        parts.erase(part);  // its rows go with it
        continue;
      }
      if (!step.bytes.contains(entry.table)) held_bytes += table->full_bytes();
      command.rows.push_back({table, entry.owner, {}, false});
    }
    ++step.rows;
    held_bytes += row.size();
    step.bytes[entry.table] += it.key().size() + row.size();
    RowWrite& erase = command.rows[part->second].writes.emplace_back();
    erase.op = WriteOp::kErase;
    erase.key = std::move(entry.key);
    erase.expected_seq = entry.seq;
  }
  KDB_RETURN_IF_ERROR(it.status());
  if (entries == 0) {
    pace_ = BackgroundPace(executor_);  // what is written until more is due does not count
    return entries;
  }
  const Status status = pace_.Execute(std::move(command));
  // The table was altered at this moment: the next step takes its new version.
  if (status.code() == ErrorCode::kRetry) return entries;
  KDB_RETURN_IF_ERROR(status);
  position_ = std::move(position);
  purged->rows += step.rows;
  for (const auto& [table, bytes] : step.bytes) purged->bytes[table] += bytes;
  purged->worked_off = position_;
  return entries;
}

}  // namespace kalamdb::shard
