#include "shard/shard_writer.h"

#include <algorithm>

#include "base/bytes.h"
#include "base/exception_status.h"
#include "catalog/counter_record.h"
#include "catalog/meta_keys.h"
#include "catalog/resume_time.h"
#include "catalog/stored_row.h"
#include "shard/decision.h"
#include "shard/file_references.h"
#include "shard/purge_queue.h"
#include "shard/retention_rules.h"
#include "shard/shard_map.h"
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

// The size of the rows as RETURNING gets them.
size_t BytesOfChanges(const CommitRecord& record, size_t first) {
  size_t bytes = 0;
  for (size_t i = first; i < record.changes(); ++i) bytes += record.change(i).returned().size();
  return bytes;
}

bool StoresNewVersion(const RowWrite& w) {
  switch (w.op) {
    case WriteOp::kInsert:
    case WriteOp::kInsertGenerated:
    case WriteOp::kUpdate:
    case WriteOp::kDelete:
    case WriteOp::kMutate:
    case WriteOp::kStreamInsert:
      return true;
    case WriteOp::kErase:
    case WriteOp::kMoveToSegment:
    case WriteOp::kEnterIndexes:
    case WriteOp::kStreamDelete:
    case WriteOp::kStreamEvict:
      break;
  }
  return false;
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

// Prepares a command that is rolled back for another run.
Status Postpone(Command* command, ReferrerSearch* search) {
  for (RowCommand& rows : command->rows) {
    // Such a mutation may have replaced the row of its write, and can be asked only once.
    const auto decides = [](const RowWrite& w) { return w.mutation && w.mutation->reads_row(); };
    if (std::ranges::any_of(rows.writes, decides)) {
      return {ErrorCode::kDecideOutside, "many rows that referred to a key were deleted"};
    }
    // The abandoned run has raised the count of writes, so the next one must start from the new count.
    if (rows.watched != 0) rows.watched = rows.table->watch.WatchAndCount();
  }
  search->Suspend();
  return {ErrorCode::kPostponed, ""};
}

}  // namespace

Result<std::unique_ptr<ShardWriter>> ShardWriter::Open(storage::HotStore* store, const Clock* clock,
                                                       const PipelineOptions& options) {
  std::unique_ptr<ShardWriter> writer(new ShardWriter(store, clock, options));
  bool has_rows = false;
  for (int i = 0; i < kShards; ++i) {
    std::string key = ShardCounterKey(i);
    KDB_ASSIGN_OR_RETURN(const int64_t last, catalog::ReadCounter(*store, key));
    has_rows |= last != 0;
    writer->shards_.push_back(
        {SnowflakeGenerator(clock, options.worker_id, last), std::move(key), false});
  }
  KDB_ASSIGN_OR_RETURN(writer->given_keys_, GivenKeys::Open(*store, has_rows));
  return writer;
}

Status ShardWriter::Add(Command* command, std::unique_ptr<ReferrerSearch>* search) {
  Status status = AddOrRollBack(command, search);
  if (status.code() != ErrorCode::kPostponed) search->reset();
  return status;
}

Status ShardWriter::AddOrRollBack(Command* command, std::unique_ptr<ReferrerSearch>* search) {
  const CommitRecord::Mark mark = batch_.record.mark();
  const size_t overlay_mark = overlay_.size(), entries_mark = index_entries_.mark();
  const size_t first_change = batch_.record.changes();
  const size_t horizons_mark = horizons_.size();
  const TopicWriter::Mark topics_mark = topics_.BeginCommand();
  Status status;
  try {
    state_.Index();
    if (*search != nullptr) {
      KDB_ASSIGN_OR_RETURN(const bool finished, (*search)->Advance());
      if (!finished) return {ErrorCode::kPostponed, ""};
    }
    status = AddAll(command);
    // These constraints must hold at the end of a command, but not during it.
    if (status.ok()) status = index_entries_.CheckAtEnd();
    if (status.ok()) status = references_.CheckAtEnd(&reads_, search);
    if (status.code() == ErrorCode::kPostponed) status = Postpone(command, search->get());
    if (status.ok() && command->most_changed_bytes != 0 &&
        BytesOfChanges(batch_.record, first_change) > command->most_changed_bytes) {
      status = Status(ErrorCode::kNeedsWorker, "");
    }
  } catch (const std::exception& e) {
    status = StatusOf(e);
  }
  if (!status.ok()) {
    // A shard stays marked as written: its counter may then be stored without a row of it, which is
    // harmless.
    batch_.record.Rollback(mark);
    batch_.origins.resize(batch_.record.changes());
    overlay_.Rollback(overlay_mark);
    index_entries_.Rollback(entries_mark);
    horizons_.Rollback(horizons_mark);
    references_.Clear();
    topics_.Rollback(topics_mark);
  }
  return status;
}

Status ShardWriter::AddAll(Command* command) {
  added_bytes_ = replaced_bytes_ = 0;
  command_start_ = batch_.record.mark();
  limits_ = command->is_background ? Limits() : client_limits_;
  reads_.Reset();
  references_.Begin(shards_.back().seq.last());  // the last shard is that of SHARED tables
  if (command->fenced_owner != nullptr) fenced_owners_.push_back(command->fenced_owner);
  for (uint32_t i = 0; i < command->rows.size(); ++i) {
    KDB_RETURN_IF_ERROR(AddRows(&command->rows[i], i));
  }
  KDB_RETURN_IF_ERROR(topics_.EndCommand(added_bytes_, limits_.added_bytes));
  for (const TopicWrite& write : command->topics) KDB_RETURN_IF_ERROR(topics_.Add(write));
  return command->meta && !command->meta->batch.empty() ? AddMeta(*command->meta) : Status();
}

Status ShardWriter::AddMeta(const catalog::MetaChange& change) {
  const int64_t newest =
      change.resume_millis == 0 ? -1 : std::max(SnowflakeMillis(last_seq()), clock_->WallMillis());
  if (newest < change.resume_millis) {
    batch_.record.writes().Append(change.batch);
  } else {
    KDB_ASSIGN_OR_RETURN(const storage::WriteBatch late,
                         catalog::WithLaterResumeTime(change, newest + 1));
    batch_.record.writes().Append(late);
  }
  batch_.record.NoteMetaChange();
  if (change.durable) batch_.record.RequireSync();
  return {};
}

Status ShardWriter::AddRows(RowCommand* rows, uint32_t index) {
  const catalog::TableInfo& table = *rows->table;
  if (table.stale.load(std::memory_order_acquire))
    return {ErrorCode::kRetry, fmt::format("{}: the table changed", table.qualified())};
  if (rows->watched != 0 && rows->watched != table.watch.WatchAndCount()) {
    return {
        ErrorCode::kConflict,
        fmt::format(
            "rows of {} were written while its new indexes and constraints were checked; retry, "
            "or add each in a statement of its own, outside of transactions",
            table.qualified())};
  }
  if (!fenced_owners_.empty()) KDB_RETURN_IF_ERROR(CheckNotFenced(*rows));
  table.watch.NoteWrite();
  const auto shard = static_cast<size_t>(ShardOf(table, rows->owner));
  const Target to{&table,
                  rows->owner,
                  storage::OwnerPrefix(table.id, rows->owner),
                  &shards_[shard],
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
    KDB_RETURN_IF_ERROR(CheckRecordSize());
    KDB_RETURN_IF_ERROR(stream ? AddStreamWrite(to, w, i, &horizon) : AddWrite(to, w, i, &horizon));
  }
  return horizon == 0 ? Status::Ok() : RaiseHorizon(to, horizon);
}

Status ShardWriter::CheckNotFenced(const RowCommand& rows) {
  std::erase_if(fenced_owners_, [](const auto& fence) { return fence.expired(); });
  const bool fenced = std::ranges::any_of(fenced_owners_, [&](const auto& fence) {
    const std::shared_ptr<const std::string> owner = fence.lock();
    return owner != nullptr && *owner == rows.owner;
  });
  if (!fenced || std::ranges::none_of(rows.writes, StoresNewVersion)) return {};
  return {ErrorCode::kUnavailable,
          fmt::format("the rows of '{}' are being erased; retry", rows.owner)};
}

Status ShardWriter::AddWrite(const Target& to, RowWrite* w, uint32_t index, int64_t* horizon) {
  BuildKey(to, w->key);
  std::string_view stored;
  if (ceiling_.MayHold(row_key_) &&
      (w->op != WriteOp::kInsertGenerated || given_keys_.MayHold(w->key))) {
    KDB_ASSIGN_OR_RETURN(stored, Newest());
    if (stored.empty()) ceiling_.NoteMiss(state_.store(), to.scope, row_key_);
  } else if (const std::string_view* row = overlay_.Find(row_key_)) {
    stored = *row;
  } else if (const storage::BatchedWrite* write = state_.FindInFlight(Family::kRows, row_key_)) {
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
  // A stored row can always be changed or deleted, so the first one counts only with its growth.
  const bool is_first = batch_.record.changes() == command_start_.changes;
  const size_t brought = std::max(w->row.size(), is_first ? stored.size() : 0);
  KDB_ASSIGN_OR_RETURN(const Mutation::Action action, DecideWrite(*to.table, w, newest));
  added_bytes_ += std::max(brought, w->row.size()) - brought;
  if (added_bytes_ > limits_.added_bytes) return WritesTooMuch(limits_.added_bytes);
  if (action == Mutation::Action::kNothing) return reads_.Charge(stored.size());
  if (action == Mutation::Action::kUpdate) KDB_RETURN_IF_ERROR(CountReplaced(stored.size()));
  if (action == Mutation::Action::kDelete) {
    // The tombstone is counted already. It is shorter if a transaction first shrank the row.
    KDB_RETURN_IF_ERROR(CountReplaced(stored.size() - std::min(stored.size(), w->row.size())));
  }
  if (action == Mutation::Action::kInsert) KDB_RETURN_IF_ERROR(reads_.Charge(stored.size()));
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

Status ShardWriter::CheckRecordSize() const {
  // The limits of statements and transactions miss some index entries. This one counts the rows
  // and entries so far, and leaves room for the largest UPDATE with its old rows.
  const CommitRecord::Mark now = batch_.record.mark();
  const size_t bytes = now.writes - command_start_.writes + now.old_rows - command_start_.old_rows;
  if (bytes <= limits_.replicated_bytes) return {};
  return InvalidOperation(
      fmt::format("The statement or transaction sends more than {} bytes to the other nodes of the "
                  "cluster, with its old rows and index entries",
                  limits_.replicated_bytes));
}

Status ShardWriter::CountReplaced(size_t bytes) {
  // One row can always be changed.
  if (replaced_bytes_ > limits_.added_bytes) return WritesTooMuch(limits_.added_bytes);
  replaced_bytes_ += bytes;
  return {};
}

Status ShardWriter::EnterIndexes(const Target& to, const RowWrite& w, const RowView* newest) {
  if (newest == nullptr || newest->deleted()) return {};
  const bool is_newest = newest->seq() == w.expected_seq;
  if (to.proves_references) {
    if (newest->schema_version() > to.table->schema->version()) {
      return {ErrorCode::kRetry, "the table was altered"};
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
                               &batch_.record.writes());
}

Status ShardWriter::Put(const Target& to, RowWrite* w, uint32_t index, RowChange::Kind kind,
                        const RowView* newest) {
  const bool removed = kind == RowChange::Kind::kDelete;
  if (w->row.size() < kRowHeaderBytes) return InternalError("a write without a row");
  const int64_t seq = to.shard->seq.Next();
  PatchRowVersion(w->row.data(), seq, newest != nullptr ? newest->insert_seq() : seq, removed);

  if (newest == nullptr && w->op != WriteOp::kInsertGenerated) given_keys_.Add(w->key);
  storage::WriteBatch& writes = batch_.record.writes();
  if (newest != nullptr) writes.Delete(Family::kSeqs, SeqKey(to, newest->seq()));
  if (newest != nullptr && newest->cold()) AddSuperseded(to, newest->seq());
  const size_t write = writes.bytes();
  writes.Put(Family::kRows, row_key_, w->row);
  writes.Put(Family::kSeqs, SeqKey(to, seq), w->key);
  const std::string_view old_row = newest == nullptr ? std::string_view() : newest->bytes();
  if (removed) {
    const int64_t purge_millis = PurgeDue(rules_, *to.table, seq);
    QueuePurge(purge_millis, to.scope, w->key, seq, &writes);
    batch_.due.purge_millis = std::min(batch_.due.purge_millis, purge_millis);
  }
  batch_.due.flush_millis =
      std::min(batch_.due.flush_millis, FlushDue(rules_, *to.table, SnowflakeMillis(seq)));
  if (!to.table->indexes.empty() || !to.table->referrers.empty()) {
    KDB_RETURN_IF_ERROR(ChangeIndexes(to, *w, removed, newest));
  }
  if (to.table->schema->has_files()) {
    const IndexedRow row{to.owner, w->key, RowBefore(*w, newest),
                         removed ? std::string_view() : std::string_view(w->row)};
    KDB_ASSIGN_OR_RETURN(const bool released, ChangeFileReferences(*to.table, row, seq, &writes));
    batch_.due.releases_files |= released;
  }
  if (!to.table->routes.empty()) {
    KDB_RETURN_IF_ERROR(topics_.Note({to.table, to.owner, OperationOf(kind), w->key, w->row},
                                     RowBefore(*w, newest)));
  }
  overlay_.Set(row_key_, w->row);
  AddChange(to, index, kind, seq, write, old_row);
  batch_.record.RequireSync();
  return Status::Ok();
}

Result<bool> ShardWriter::ChangesPolicyColumn(const catalog::TableInfo& table, const RowWrite& w,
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

Status ShardWriter::ChangeIndexes(const Target& to, const RowWrite& w, bool removed,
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
  return index_entries_.Change(*to.table, row, {}, &batch_.record.writes());
}

void ShardWriter::AddChange(const Target& to, uint32_t index, RowChange::Kind kind, int64_t seq,
                            size_t write, std::string_view old_row) {
  if (IsTombstone(old_row)) old_row = old_row.substr(0, kRowHeaderBytes);
  batch_.record.AddChange(kind, seq, write, to.scope.size(), old_row);
  batch_.origins.push_back({to.row_command, index});
  to.shard->written = true;
}

// Not synced: after a power loss the job erases these rows again.
Status ShardWriter::Erase(const Target& to, const RowWrite& w, uint32_t index,
                          const RowView* newest, int64_t* horizon) {
  if (newest == nullptr || newest->seq() != w.expected_seq) return Status::Ok();
  const size_t write = batch_.record.writes().bytes();
  batch_.record.writes().Delete(Family::kRows, row_key_);
  batch_.record.writes().Delete(Family::kSeqs, SeqKey(to, newest->seq()));
  if (newest->cold()) AddSuperseded(to, newest->seq());
  // Without `replaced`, the postings and all index entries of a cold row stay here. OwnerEraser then
  // deletes all entries of the owner at once.
  const bool with_owner = w.replaced.empty();
  const std::string_view before = with_owner ? newest->bytes() : w.replaced;
  if (!to.table->indexes.empty() && !newest->deleted() && !IsColdHeader(before)) {
    KDB_RETURN_IF_ERROR(index_entries_.Change(
        *to.table, {to.owner, w.key, before, {}, newest->seq(), w.words, with_owner}, {},
        &batch_.record.writes()));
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
Status ShardWriter::MoveToSegment(const Target& to, RowWrite* w, const RowView* newest) {
  if (newest == nullptr || newest->seq() != w->expected_seq) {
    AddSuperseded(to, w->expected_seq);
    return {};
  }
  if (newest->deleted() || newest->cold()) return {};
  w->row = ColdHeader(*newest);
  batch_.record.writes().Put(Family::kRows, row_key_, w->row);
  overlay_.Set(row_key_, w->row);
  return {};
}

void ShardWriter::AddSuperseded(const Target& to, int64_t replaced) {
  batch_.record.writes().Put(Family::kMeta, catalog::SupersededKey(to.scope, replaced), {});
}

Result<int64_t> ShardWriter::HorizonOf(std::string_view scope) const {
  if (const std::optional<int64_t> raised = horizons_.Find(scope)) return *raised;
  std::string value;
  KDB_ASSIGN_OR_RETURN(const bool found,
                       state_.Get(Family::kMeta, catalog::HorizonKey(scope), &value));
  return found ? catalog::DecodeCounter(value) : int64_t{0};
}

Status ShardWriter::RaiseHorizon(const Target& to, int64_t seq) {
  KDB_ASSIGN_OR_RETURN(const int64_t horizon, HorizonOf(to.scope));
  if (seq <= horizon) return Status::Ok();
  batch_.record.writes().Put(Family::kMeta, catalog::HorizonKey(to.scope),
                             horizons_.Set(to.scope, seq));
  return Status::Ok();
}

Status ShardWriter::AddStreamWrite(const Target& to, RowWrite* w, uint32_t index,
                                   int64_t* horizon) {
  if (w->op != WriteOp::kStreamInsert) {
    w->key.clear();
    storage::AppendSeqKey(&w->key, w->expected_seq);
    BuildKey(to, w->key);
    KDB_ASSIGN_OR_RETURN(const std::string_view event, Newest());
    if (event.empty()) return Status::Ok();  // evicted, or removed by another statement
    // A change of its own in the order of commits, which comes after the snapshots that hold the
    // event.
    const size_t write = batch_.record.writes().bytes();
    batch_.record.writes().Delete(Family::kRows, row_key_);
    const bool told = w->op == WriteOp::kStreamDelete;
    if (told) {
      KDB_RETURN_IF_ERROR(CountReplaced(event.size()));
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
  batch_.due.eviction_millis =
      std::min(batch_.due.eviction_millis, EvictionDue(rules_, *to.table, now_millis));
  w->key.clear();
  storage::AppendSeqKey(&w->key, seq);
  BuildKey(to, w->key);
  const size_t write = batch_.record.writes().bytes();
  batch_.record.writes().Put(Family::kRows, row_key_, w->row);
  AddChange(to, index, RowChange::Kind::kInsert, seq, write, {});
  if (to.table->routes.empty()) return Status::Ok();
  return topics_.Note({to.table, to.owner, catalog::Operation::kInsert, w->key, w->row}, {});
}

Result<std::string_view> ShardWriter::Newest() {
  if (const std::string_view* row = overlay_.Find(row_key_)) return *row;
  KDB_RETURN_IF_ERROR(state_.Get(Family::kRows, row_key_, &read_buffer_).status());
  return std::string_view(read_buffer_);
}

void ShardWriter::BuildKey(const Target& to, std::string_view key) {
  row_key_.assign(to.scope).append(key);
}

std::string_view ShardWriter::SeqKey(const Target& to, int64_t seq) {
  seq_key_.assign(to.scope);
  storage::AppendSeqKey(&seq_key_, seq);
  return seq_key_;
}

Status ShardWriter::Finish() {
  if (bytes() == 0) return Status::Ok();
  try {
    for (const Shard& shard : shards_) {
      if (!shard.written) continue;
      char last[sizeof(int64_t)];
      StoreFixed<int64_t>(last, shard.seq.last());
      batch_.record.writes().Put(Family::kMeta, shard.counter_key, {last, sizeof(last)});
    }
    given_keys_.AddTo(&batch_.record.writes());
    topics_.Finish();
  } catch (const std::exception& e) {
    return StatusOf(e);
  }
  return Status::Ok();
}

void ShardWriter::Clear(bool applied) {
  EndBatch();
  AfterRecord(batch_.record, applied);
  batch_.record.Clear();
  batch_.origins.clear();
  batch_.due = {};
  batch_.topic_events.clear();
}

void ShardWriter::Detach(DecidedBatch* in_flight) {
  EndBatch();
  *in_flight = std::exchange(batch_, {});
  state_.Push(&in_flight->record.writes());
}

void ShardWriter::Retire(const DecidedBatch& oldest, bool applied) {
  state_.Pop();
  AfterRecord(oldest.record, applied);
}

void ShardWriter::EndBatch() {
  for (Shard& shard : shards_) shard.written = false;
  overlay_.Clear();
  index_entries_.Clear();
  horizons_.Clear();
  topics_.Clear();
}

void ShardWriter::AfterRecord(const CommitRecord& record, bool applied) {
  ceiling_.Raise(record.writes());
  index_entries_.ForgetOldestBatch();
  if (!applied) given_keys_.Lost();
  // Later records may have added to the tails.
  if (state_.has_records_in_flight()) return;
  if (!applied || topics_.HasManyTails()) topics_.ForgetTails();
}

void ShardWriter::Shrink(size_t max_bytes) {
  overlay_.Shrink(max_bytes);
  batch_.record.Shrink(max_bytes);
  topics_.Shrink(max_bytes);
  if (batch_.origins.capacity() * sizeof(DecidedBatch::Origin) > max_bytes)
    decltype(batch_.origins)().swap(batch_.origins);
  if (batch_.topic_events.capacity() * sizeof(TopicEvent) > max_bytes)
    decltype(batch_.topic_events)().swap(batch_.topic_events);
  state_.Shrink(max_bytes);
  horizons_.Shrink(max_bytes);
  if (read_buffer_.capacity() > max_bytes) std::string().swap(read_buffer_);
}

int64_t ShardWriter::last_seq() const {
  int64_t last = 0;
  for (const Shard& shard : shards_) last = std::max(last, shard.seq.last());
  return last;
}

}  // namespace kalamdb::shard
