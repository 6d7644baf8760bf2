#include "shard/row_writer.h"

#include <algorithm>

#include "catalog/conflicts.h"
#include "catalog/meta_keys.h"
#include "catalog/stored_row.h"
#include "shard/decision.h"
#include "shard/file_references.h"
#include "shard/purge_queue.h"
#include "types/row_codec.h"

namespace kalamdb::shard {
namespace {

using storage::Family;

// The committed row that `w` replaces; empty: there is none. The store has only the header of a
// cold row, so the write brings it along: in `replaced`, or in `row` if it deletes the row.
std::string_view RowBefore(const RowWrite& w, const RowView* newest) {
  if (newest == nullptr || newest->deleted()) return {};
  if (!IsColdHeader(newest->bytes())) return newest->bytes();
  return w.replaced.empty() ? w.row : w.replaced;
}

RowChange::Kind KindOfChange(Mutation::Action action) {
  if (action == Mutation::Action::kInsert) return RowChange::Kind::kInsert;
  return action == Mutation::Action::kUpdate ? RowChange::Kind::kUpdate : RowChange::Kind::kDelete;
}

catalog::Operation OperationOf(RowChange::Kind kind) {
  if (kind == RowChange::Kind::kInsert) return catalog::Operation::kInsert;
  return kind == RowChange::Kind::kUpdate ? catalog::Operation::kUpdate
                                          : catalog::Operation::kDelete;
}

// Whether a write changes a column that policies depend on, so that a reader may no longer see the
// row or its tombstone.
Result<bool> ChangesPolicyColumn(const catalog::TableInfo& table, const RowWrite& w,
                                 const RowView& newest) {
  catalog::StoredRow before(table), after(table);
  KDB_RETURN_IF_ERROR(before.Set(newest.deleted() ? newest.bytes() : RowBefore(w, &newest)));
  KDB_RETURN_IF_ERROR(after.Set(w.row));
  for (const uint32_t id : table.policy_columns) {
    const std::optional<size_t> ordinal = table.schema->FindById(id);
    if (ordinal && !Identical(before.Column(*ordinal), after.Column(*ordinal))) return true;
  }
  return false;
}

}  // namespace

RowWriter::RowWriter(const Deps& deps, const RetentionRules& rules, GivenKeys given_keys)
    : state_(deps.state),
      clock_(deps.clock),
      versions_(deps.versions),
      limits_(deps.limits),
      topics_(deps.topics),
      batch_(deps.batch),
      rules_(rules),
      given_keys_(given_keys) {}

RowWriter::Mark RowWriter::BeginCommand() {
  references_.Begin(versions_->last_shared());
  return {overlay_.size(), index_entries_.mark(), horizons_.size()};
}

void RowWriter::Rollback(const Mark& mark) {
  overlay_.Rollback(mark.overlay);
  index_entries_.Rollback(mark.entries);
  horizons_.Rollback(mark.horizons);
  references_.Clear();
}

Status RowWriter::CheckAtEnd(std::unique_ptr<ReferrerSearch>* search) {
  KDB_RETURN_IF_ERROR(index_entries_.CheckAtEnd());
  return references_.CheckAtEnd(limits_->reads(), search);
}

void RowWriter::Clear() {
  overlay_.Clear();
  index_entries_.Clear();
  horizons_.Clear();
}

void RowWriter::Retire(const CommitRecord& record, bool applied) {
  ceiling_.Raise(record.writes());
  index_entries_.ForgetOldestBatch();
  if (!applied) given_keys_.Lost();
}

void RowWriter::Shrink(size_t max_bytes) {
  overlay_.Shrink(max_bytes);
  horizons_.Shrink(max_bytes);
  if (read_buffer_.capacity() > max_bytes) std::string().swap(read_buffer_);
}

Status RowWriter::Add(RowCommand* rows, uint32_t index) {
  const catalog::TableInfo& table = *rows->table;
  KDB_RETURN_IF_ERROR(catalog::CheckNotStale(table));
  if (rows->watched != 0 && rows->watched != table.watch.WatchAndCount()) {
    return {
        ErrorCode::kConflict,
        fmt::format(
            "rows of {} were written while its new indexes and constraints were checked; retry, "
            "or add each in a statement of its own, outside of transactions",
            table.qualified())};
  }
  table.watch.NoteWrite();
  const Target to{&table,
                  rows->owner,
                  storage::OwnerPrefix(table.id, rows->owner),
                  versions_->Of(table, rows->owner),
                  index,
                  rows->proves_references,
                  rows->entered_index,
                  rows->arbiters,
                  rows->judged_at};
  int64_t horizon = 0;
  for (uint32_t i = 0; i < rows->writes.size(); ++i) {
    RowWrite* w = &rows->writes[i];
    const bool stream = w->op == WriteOp::kStreamInsert || w->op == WriteOp::kStreamDelete ||
                        w->op == WriteOp::kStreamEvict;
    if (stream != (table.kind == TableKind::kStream)) {
      return InternalError(fmt::format("{}: wrong kind of write", table.qualified()));
    }
    KDB_RETURN_IF_ERROR(limits_->CheckRecordSize());
    KDB_RETURN_IF_ERROR(stream ? AddStreamWrite(to, w, i, &horizon) : AddWrite(to, w, i, &horizon));
  }
  return horizon == 0 ? Status::Ok() : horizons_.Raise(to.scope, horizon, &batch_->record.writes());
}

Status RowWriter::AddWrite(const Target& to, RowWrite* w, uint32_t index, int64_t* horizon) {
  BuildKey(to, w->key);
  std::string_view stored;
  if (ceiling_.MayHold(row_key_) &&
      (w->op != WriteOp::kInsertGenerated || given_keys_.MayHold(w->key))) {
    KDB_ASSIGN_OR_RETURN(stored, Newest());
    if (stored.empty()) ceiling_.NoteMiss(state_->store(), to.scope, row_key_);
  } else if (const std::string_view* row = overlay_.Find(row_key_)) {
    stored = *row;
  } else if (const storage::BatchedWrite* write = state_->FindInFlight(Family::kRows, row_key_)) {
    stored = write->value;
  }
  RowView view;
  const RowView* newest = nullptr;
  if (!stored.empty()) {
    KDB_ASSIGN_OR_RETURN(view, RowView::Parse(stored));
    newest = &view;
  }
  if (w->op == WriteOp::kErase) return Erase(to, *w, index, newest, horizon);
  if (w->op == WriteOp::kMoveToSegment) return MoveToSegment(to, w, newest);
  if (w->op == WriteOp::kEnterIndexes) return EnterIndexes(to, *w, newest);
  const size_t brought = w->row.size();
  KDB_ASSIGN_OR_RETURN(const Mutation::Action action, DecideWrite(*to.table, w, newest));
  KDB_RETURN_IF_ERROR(limits_->CountGrowth(brought, stored.size(), w->row.size()));
  if (action == Mutation::Action::kNothing) return limits_->reads()->Charge(stored.size());
  if (action == Mutation::Action::kUpdate)
    KDB_RETURN_IF_ERROR(limits_->CountReplaced(stored.size()));
  if (action == Mutation::Action::kDelete) {
    // The tombstone is counted already. It is shorter if a transaction first shrank the row.
    KDB_RETURN_IF_ERROR(
        limits_->CountReplaced(stored.size() - std::min(stored.size(), w->row.size())));
  }
  if (action == Mutation::Action::kInsert)
    KDB_RETURN_IF_ERROR(limits_->reads()->Charge(stored.size()));
  bool may_hide_row = false;
  if (to.table->row_security && newest != nullptr) {
    KDB_ASSIGN_OR_RETURN(may_hide_row, ChangesPolicyColumn(*to.table, *w, *newest));
  }
  KDB_RETURN_IF_ERROR(Put(to, w, index, KindOfChange(action), newest));
  // A client that missed this change, or the tombstone that it replaces, cannot be told later which
  // row it was.
  if (may_hide_row)
    *horizon = std::max(*horizon, newest->deleted() ? newest->seq() : to.shard->seq.last());
  return {};
}

Status RowWriter::EnterIndexes(const Target& to, const RowWrite& w, const RowView* newest) {
  if (newest == nullptr || newest->deleted()) return {};
  const bool is_newest = newest->seq() == w.expected_seq;
  if (to.proves_references) {
    if (newest->schema_version() > to.table->schema->version()) {
      return catalog::TableChanged();
    }
    // A later version has entered the indexes by itself, but may have kept a wrong reference.
    const std::string_view row = is_newest ? std::string_view(w.row) : newest->bytes();
    if (IsColdHeader(row)) {
      return {ErrorCode::kConflict, "a row changed and went to a segment meanwhile; retry"};
    }
    KDB_RETURN_IF_ERROR(references_.Change(*to.table, {to.owner, w.key, {}, row}, {}));
  }
  if (!is_newest) return {};
  return index_entries_.Change(*to.table, {to.owner, w.key, {}, w.row, 0, w.words},
                               {.building = true, .number = to.entered_index},
                               &batch_->record.writes());
}

Status RowWriter::Put(const Target& to, RowWrite* w, uint32_t index, RowChange::Kind kind,
                      const RowView* newest) {
  const bool removed = kind == RowChange::Kind::kDelete;
  if (w->row.size() < kRowHeaderBytes) return InternalError("a write without a row");
  const int64_t seq = to.shard->seq.Next();
  PatchRowVersion(w->row.data(), seq, newest != nullptr ? newest->insert_seq() : seq, removed);

  if (newest == nullptr && w->op != WriteOp::kInsertGenerated) given_keys_.Add(w->key);
  storage::WriteBatch& writes = batch_->record.writes();
  if (newest != nullptr) writes.Delete(Family::kSeqs, SeqKey(to, newest->seq()));
  if (newest != nullptr && newest->cold()) AddSuperseded(to, newest->seq());
  const size_t write = writes.bytes();
  writes.Put(Family::kRows, row_key_, w->row);
  writes.Put(Family::kSeqs, SeqKey(to, seq), w->key);
  const std::string_view old_row = newest == nullptr ? std::string_view() : newest->bytes();
  if (removed) {
    const int64_t purge_millis = PurgeDue(rules_, *to.table, seq);
    QueuePurge(purge_millis, to.scope, w->key, seq, &writes);
    batch_->due.purge_millis = std::min(batch_->due.purge_millis, purge_millis);
  }
  batch_->due.flush_millis =
      std::min(batch_->due.flush_millis, FlushDue(rules_, *to.table, SnowflakeMillis(seq)));
  if (!to.table->indexes.empty() || !to.table->referrers.empty()) {
    KDB_RETURN_IF_ERROR(ChangeIndexes(to, *w, removed, newest));
  }
  if (to.table->schema->has_files()) {
    const IndexedRow row{to.owner, w->key, RowBefore(*w, newest),
                         removed ? std::string_view() : std::string_view(w->row)};
    KDB_ASSIGN_OR_RETURN(const bool released, ChangeFileReferences(*to.table, row, seq, &writes));
    batch_->due.releases_files |= released;
  }
  if (!to.table->routes.empty()) {
    KDB_RETURN_IF_ERROR(topics_->Note({to.table, to.owner, OperationOf(kind), w->key, w->row},
                                      RowBefore(*w, newest)));
  }
  overlay_.Set(row_key_, w->row);
  AddChange(to, index, kind, seq, write, old_row);
  batch_->record.RequireSync();
  return Status::Ok();
}

Status RowWriter::ChangeIndexes(const Target& to, const RowWrite& w, bool removed,
                                const RowView* newest) {
  IndexedRow row{to.owner, w.key, {}, {}};
  if (!removed) row.after = w.row;
  row.words = w.words;
  row.arbiters = to.arbiters;
  if (newest != nullptr && !newest->deleted()) {
    row.before = RowBefore(w, newest);
    row.before_seq = newest->seq();
  }
  KDB_RETURN_IF_ERROR(
      references_.Change(*to.table, row,
                         {.judged_at = to.judged_at,
                          .all_references = to.proves_references || w.proves_references,
                          .changed_keys = w.changed_keys}));
  return index_entries_.Change(*to.table, row, {}, &batch_->record.writes());
}

void RowWriter::AddChange(const Target& to, uint32_t index, RowChange::Kind kind, int64_t seq,
                          size_t write, std::string_view old_row) {
  if (IsTombstone(old_row)) old_row = old_row.substr(0, kRowHeaderBytes);
  batch_->record.AddChange(kind, seq, write, to.scope.size(), old_row);
  batch_->origins.push_back({to.row_command, index});
  to.shard->written = true;
}

// Not synced: after a power loss the job erases these rows again.
Status RowWriter::Erase(const Target& to, const RowWrite& w, uint32_t index, const RowView* newest,
                        int64_t* horizon) {
  if (newest == nullptr || newest->seq() != w.expected_seq) return Status::Ok();
  const size_t write = batch_->record.writes().bytes();
  batch_->record.writes().Delete(Family::kRows, row_key_);
  batch_->record.writes().Delete(Family::kSeqs, SeqKey(to, newest->seq()));
  if (newest->cold()) AddSuperseded(to, newest->seq());
  // Without `replaced`, the postings and all index entries of a cold row stay here. OwnerEraser then
  // deletes all entries of the owner at once.
  const bool with_owner = w.replaced.empty();
  const std::string_view before = with_owner ? newest->bytes() : w.replaced;
  if (!to.table->indexes.empty() && !newest->deleted() && !IsColdHeader(before)) {
    KDB_RETURN_IF_ERROR(index_entries_.Change(
        *to.table, {to.owner, w.key, before, {}, newest->seq(), w.words, with_owner}, {},
        &batch_->record.writes()));
  }
  // A client that saw the tombstone knows of the deletion. No client knows that a live row is gone.
  const int64_t seq = to.shard->seq.Next();
  *horizon = std::max(*horizon, newest->deleted() ? newest->seq() : seq);
  AddChange(to, index, newest->deleted() ? RowChange::Kind::kPurge : RowChange::Kind::kDelete, seq,
            write, newest->bytes());
  overlay_.Set(row_key_, {});
  return Status::Ok();
}

// Not synced: after a power loss the rows that are not moved are moved again.
Status RowWriter::MoveToSegment(const Target& to, RowWrite* w, const RowView* newest) {
  if (newest == nullptr || newest->seq() != w->expected_seq) {
    AddSuperseded(to, w->expected_seq);
    return {};
  }
  if (newest->deleted() || newest->cold()) return {};
  w->row = ColdHeader(*newest);
  batch_->record.writes().Put(Family::kRows, row_key_, w->row);
  overlay_.Set(row_key_, w->row);
  return {};
}

void RowWriter::AddSuperseded(const Target& to, int64_t replaced) {
  batch_->record.writes().Put(Family::kMeta, catalog::SupersededKey(to.scope, replaced), {});
}

Status RowWriter::AddStreamWrite(const Target& to, RowWrite* w, uint32_t index, int64_t* horizon) {
  if (w->op != WriteOp::kStreamInsert) {
    w->key.clear();
    storage::AppendSeqKey(&w->key, w->expected_seq);
    BuildKey(to, w->key);
    KDB_ASSIGN_OR_RETURN(const std::string_view event, Newest());
    if (event.empty()) return Status::Ok();  // evicted, or removed by another statement
    // A change of its own in the order of commits, which comes after the snapshots that hold the
    // event.
    const size_t write = batch_->record.writes().bytes();
    batch_->record.writes().Delete(Family::kRows, row_key_);
    const bool told = w->op == WriteOp::kStreamDelete;
    if (told) {
      KDB_RETURN_IF_ERROR(limits_->CountReplaced(event.size()));
    } else {
      KDB_ASSIGN_OR_RETURN(const RowView evicted, RowView::Parse(event));
      if (evicted.insert_seq() >= ExpiredBelow(*to.table, clock_->WallMillis()))
        *horizon = std::max(*horizon, evicted.seq());
    }
    AddChange(to, index, told ? RowChange::Kind::kDelete : RowChange::Kind::kPurge,
              to.shard->seq.Next(), write, told ? event : std::string_view());
    overlay_.Set(row_key_, {});
    return Status::Ok();
  }
  if (w->row.size() < kRowHeaderBytes) return InternalError("a write without a row");
  const int64_t seq = to.shard->seq.Next();
  // An event's age counts from the wall clock, because _seq runs ahead after the clock was set
  // back.
  const int64_t now_millis = clock_->WallMillis();
  PatchRowVersion(w->row.data(), seq, SnowflakeFloor(now_millis), false);
  batch_->due.eviction_millis =
      std::min(batch_->due.eviction_millis, EvictionDue(rules_, *to.table, now_millis));
  w->key.clear();
  storage::AppendSeqKey(&w->key, seq);
  BuildKey(to, w->key);
  const size_t write = batch_->record.writes().bytes();
  batch_->record.writes().Put(Family::kRows, row_key_, w->row);
  AddChange(to, index, RowChange::Kind::kInsert, seq, write, {});
  if (to.table->routes.empty()) return Status::Ok();
  return topics_->Note({to.table, to.owner, catalog::Operation::kInsert, w->key, w->row}, {});
}

Result<std::string_view> RowWriter::Newest() {
  if (const std::string_view* row = overlay_.Find(row_key_)) return *row;
  KDB_RETURN_IF_ERROR(state_->Get(Family::kRows, row_key_, &read_buffer_).status());
  return std::string_view(read_buffer_);
}

void RowWriter::BuildKey(const Target& to, std::string_view key) {
  row_key_.assign(to.scope).append(key);
}

std::string_view RowWriter::SeqKey(const Target& to, int64_t seq) {
  seq_key_.assign(to.scope);
  storage::AppendSeqKey(&seq_key_, seq);
  return seq_key_;
}

}  // namespace kalamdb::shard
