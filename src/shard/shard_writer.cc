#include "shard/shard_writer.h"

#include <algorithm>

#include "base/exception_status.h"
#include "catalog/resume_time.h"

namespace kalamdb::shard {
namespace {

// The size of the rows as RETURNING gets them.
size_t BytesOfChanges(const CommitRecord& record, size_t first) {
  size_t bytes = 0;
  for (size_t i = first; i < record.changes(); ++i) bytes += record.change(i).returned().size();
  return bytes;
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
  KDB_ASSIGN_OR_RETURN(ShardVersions versions,
                       ShardVersions::Open(*store, clock, options.worker_id));
  KDB_ASSIGN_OR_RETURN(const GivenKeys given_keys,
                       GivenKeys::Open(*store, /*has_rows=*/versions.last() != 0));
  return std::unique_ptr<ShardWriter>(
      new ShardWriter(store, clock, options, std::move(versions), given_keys));
}

ShardWriter::ShardWriter(storage::HotStore* store, const Clock* clock,
                         const PipelineOptions& options, ShardVersions versions,
                         GivenKeys given_keys)
    : state_(store),
      clock_(clock),
      versions_(std::move(versions)),
      limits_(&batch_.record,
              {options.max_added_bytes,
               options.record_log != nullptr ? options.max_replicated_bytes : SIZE_MAX}),
      topics_(&state_, clock, &batch_.record, &batch_.topic_events),
      rows_({&state_, clock, &versions_, &limits_, &topics_, &batch_}, options.retention,
            given_keys) {}

Status ShardWriter::Add(Command* command, std::unique_ptr<ReferrerSearch>* search) {
  Status status = AddOrRollBack(command, search);
  if (status.code() != ErrorCode::kPostponed) search->reset();
  return status;
}

Status ShardWriter::AddOrRollBack(Command* command, std::unique_ptr<ReferrerSearch>* search) {
  const CommitRecord::Mark mark = batch_.record.mark();
  const RowWriter::Mark rows_mark = rows_.BeginCommand();
  const TopicWriter::Mark topics_mark = topics_.BeginCommand();
  Status status;
  try {
    state_.Index();
    if (*search != nullptr) {
      KDB_ASSIGN_OR_RETURN(const bool finished, (*search)->Advance());
      if (!finished) return {ErrorCode::kPostponed, ""};
    }
    status = AddAll(command);
    if (status.ok()) status = rows_.CheckAtEnd(search);
    if (status.code() == ErrorCode::kPostponed) status = Postpone(command, search->get());
    if (status.ok() && command->most_changed_bytes != 0 &&
        BytesOfChanges(batch_.record, mark.changes) > command->most_changed_bytes) {
      status = Status(ErrorCode::kNeedsWorker, "");
    }
  } catch (const std::exception& e) {
    status = StatusOf(e);
  }
  if (!status.ok()) {
    batch_.record.Rollback(mark);
    batch_.origins.resize(batch_.record.changes());
    rows_.Rollback(rows_mark);
    topics_.Rollback(topics_mark);
  }
  return status;
}

Status ShardWriter::AddAll(Command* command) {
  limits_.Begin(command->is_background);
  if (command->fenced_owner != nullptr) fences_.Add(command->fenced_owner);
  for (uint32_t i = 0; i < command->rows.size(); ++i) {
    KDB_RETURN_IF_ERROR(fences_.Check(command->rows[i]));
    KDB_RETURN_IF_ERROR(rows_.Add(&command->rows[i], i));
  }
  KDB_RETURN_IF_ERROR(topics_.EndCommand(limits_.added_bytes(), limits_.max_added_bytes()));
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

Status ShardWriter::Finish() {
  if (bytes() == 0) return Status::Ok();
  try {
    versions_.AddTo(&batch_.record.writes());
    rows_.Finish();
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
  versions_.Clear();
  rows_.Clear();
  topics_.Clear();
}

void ShardWriter::AfterRecord(const CommitRecord& record, bool applied) {
  rows_.Retire(record, applied);
  // Later records may have added to the tails.
  if (state_.has_records_in_flight()) return;
  if (!applied || topics_.HasManyTails()) topics_.ForgetTails();
}

void ShardWriter::Shrink(size_t max_bytes) {
  rows_.Shrink(max_bytes);
  batch_.record.Shrink(max_bytes);
  topics_.Shrink(max_bytes);
  if (batch_.origins.capacity() * sizeof(DecidedBatch::Origin) > max_bytes)
    decltype(batch_.origins)().swap(batch_.origins);
  if (batch_.topic_events.capacity() * sizeof(TopicEvent) > max_bytes)
    decltype(batch_.topic_events)().swap(batch_.topic_events);
  state_.Shrink(max_bytes);
}

}  // namespace kalamdb::shard
