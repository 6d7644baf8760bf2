// The commit thread: it takes commands from their queue, commits them in batches and answers them.
#include <pthread.h>

#include <thread>

#include "shard/clock_watch.h"
#include "shard/command_queue.h"
#include "shard/local_executor.h"
#include "shard/shard_writer.h"

namespace kalamdb::shard {
namespace {

// The rows of a command up to this size go back to its sender (CommandOutcome::spent).
constexpr size_t kReturnedBytes = 2048;

}  // namespace

struct LocalExecutor::Impl {
  using Done = CommandQueue::Done;
  using Pending = PendingCommand;

  const Clock* clock;
  Logger* log;
  const PipelineOptions& options;
  RecordApplier* applier;
  std::unique_ptr<ShardWriter> writer;

  CommandQueue queue{options, [this](size_t max_bytes) { writer->Shrink(max_bytes); }};
  ClockWatch clock_watch{clock, log, SnowflakeMillis(writer->last_seq())};
  // Written by the commit thread.
  std::atomic<uint64_t> commands{0}, batches{0}, rows{0}, retries{0}, conflicts{0};
  bool commits_fail = false;

  std::thread thread;  // last: it uses the rest

  void Run();
  size_t CommitFrom(std::vector<Pending>* taken, size_t begin);
  Status Apply();
  void CollectRows(Pending* p);
  void Finish(Pending* p);
  void Answer(const Done& done, CommandOutcome&& outcome);
};

void LocalExecutor::Impl::Run() {
  pthread_setname_np(pthread_self(), "kdb-commit");
  for (CommandQueue::Turn turn; queue.Take(&turn);) {
    for (const Done& done : turn.refused) Answer(done, CommandQueue::Full());
    turn.refused.clear();
    for (size_t next = 0; next < turn.short_ones.size();) next = CommitFrom(&turn.short_ones, next);
    turn.short_ones.clear();
    if (!turn.long_one.empty()) CommitFrom(&turn.long_one, 0);
    turn.long_one.clear();
  }
}

// Commits one batch of the commands from `begin` on; returns where the next one begins.
size_t LocalExecutor::Impl::CommitFrom(std::vector<Pending>* taken, size_t begin) {
  const BusyStep step(options.record_log);
  size_t end = begin;
  while (end < taken->size()) {
    Pending& p = (*taken)[end];
    // Listeners must see this command's change of the catalog after the rows of earlier commands,
    // and before its own rows and those of later commands. So it gets a batch of its own.
    const bool alone = p.command.meta && applier->TouchesCachedMetadata(p.command.meta->batch);
    if ((alone || p.is_long) && end > begin) break;
    ++end;
    p.first = writer->record().changes();
    p.status = queue.WaitsForEarlier(p) ? Status(ErrorCode::kPostponed, "")
                                        : writer->Add(&p.command, &p.search);
    p.end = writer->record().changes();
    if (alone || p.is_long || writer->bytes() >= options.max_batch_bytes) break;
  }

  const bool wrote = writer->bytes() != 0;
  const int64_t began = clock->MonotonicMicros();
  const Status committed = Apply();
  const CommitDelay::Micros duration(clock->MonotonicMicros() - began);
  if (!committed.ok()) {
    // The next ones most likely fail for the same reason.
    const bool handed_over =
        options.record_log != nullptr && committed.code() == ErrorCode::kUnavailable;
    if (!handed_over && !std::exchange(commits_fail, true)) {
      log->Repeated(LogLevel::kError, "shard", "commit of {} commands failed: {}", end - begin,
                    committed.message());
    }
    for (size_t i = begin; i < end; ++i) {
      Pending& p = (*taken)[i];
      // A refusal may have rested on rows of this batch; nothing was written for it in any case.
      p.status = p.status.ok() ? committed
                               : Status(ErrorCode::kUnavailable,
                                        "the write was not tried, because one before it failed");
      p.first = p.end;
    }
  } else {
    for (size_t i = begin; i < end; ++i) {
      Pending& p = (*taken)[i];
      if (p.status.code() == ErrorCode::kPostponed) continue;
      CollectRows(&p);
      // Long rows are freed before live queries copy them.
      if (BytesOf(p.command) > kReturnedBytes) p.command.rows.clear();
    }
    if (wrote) {
      commits_fail = false;
      batches.fetch_add(1, std::memory_order_relaxed);
      applier->NotifyListeners(writer->record());
      if (options.observer != nullptr) {
        options.observer->OnApplied(writer->record());
        options.observer->OnDecided(writer->due(), writer->topic_events());
      }
    }
  }
  clock_watch.Check();
  // First, so that an answered sender may submit again.
  const size_t queued = queue.Release(std::span(*taken).subspan(begin, end - begin));
  if (wrote && end == taken->size()) queue.NoteLastBatch(duration, end, queued);
  for (size_t i = begin; i < end; ++i) Finish(&(*taken)[i]);
  writer->Clear(committed.ok());
  return end;
}

Status LocalExecutor::Impl::Apply() {
  KDB_RETURN_IF_ERROR(writer->Finish());
  if (writer->record().writes().empty()) return {};
  if (options.record_log == nullptr) {
    return applier->Write(writer->record(), writer->record().needs_sync());
  }
  KDB_RETURN_IF_ERROR(options.record_log->Agree(writer->finished()));
  const Status applied = applier->WriteAgreed(writer->record(), options.record_log);
  if (applied.ok()) return {};
  options.record_log->OnBehind();
  return {ErrorCode::kOutcomeUnknown,
          fmt::format("the cluster has the write, and this node cannot apply it: {}",
                      applied.message())};
}

// Takes the rows that its sender asked for out of the record.
void LocalExecutor::Impl::CollectRows(Pending* p) {
  if (!p->status.ok()) return;
  std::vector<RowCommand>& parts = p->command.rows;
  if (std::ranges::none_of(parts, &RowCommand::want_rows)) return;
  try {
    std::vector<size_t> first_row;  // of each part in p->rows
    for (const RowCommand& part : parts) {
      first_row.push_back(p->rows.size());
      if (part.want_rows) p->rows.resize(p->rows.size() + part.writes.size());
    }
    for (size_t i = p->first; i < p->end && !p->rows.empty(); ++i) {
      const ShardWriter::Origin& origin = writer->origin(i);
      if (!parts[origin.row_command].want_rows) continue;
      p->rows[first_row[origin.row_command] + origin.write] = writer->record().change(i).returned();
    }
  } catch (const std::exception&) {
    p->status = Status(ErrorCode::kOutcomeUnknown,
                       "the write is done; there is no memory to return its rows");
  }
}

void LocalExecutor::Impl::Finish(Pending* p) {
  if (p->postponed) return;
  CommandOutcome outcome;
  if (p->status.ok()) {
    for (size_t i = p->first; i < p->end; ++i) {
      const ChangedRow row = writer->record().change(i);
      switch (row.kind) {
        case RowChange::Kind::kInsert:
          ++outcome.inserted;
          break;
        case RowChange::Kind::kUpdate:
          ++outcome.updated;
          break;
        case RowChange::Kind::kDelete:
          ++outcome.deleted;
          break;
        case RowChange::Kind::kPurge:
          continue;
      }
      outcome.last_seq = std::max(outcome.last_seq, row.seq);
    }
    outcome.rows_before = rows.fetch_add(outcome.inserted + outcome.updated + outcome.deleted,
                                         std::memory_order_relaxed);
  } else if (p->status.code() == ErrorCode::kRetry) {
    retries.fetch_add(1, std::memory_order_relaxed);
  } else if (p->status.code() == ErrorCode::kAlreadyExists) {
    conflicts.fetch_add(1, std::memory_order_relaxed);
  }
  commands.fetch_add(1, std::memory_order_relaxed);
  outcome.status = std::move(p->status);
  outcome.rows = std::move(p->rows);
  if (outcome.status.ok()) outcome.spent = std::move(p->command.rows);
  // Free the command's memory before the next batch needs memory.
  const Done done = std::move(p->command.done);
  p->command = {};
  Answer(done, std::move(outcome));
}

void LocalExecutor::Impl::Answer(const Done& done, CommandOutcome&& outcome) {
  if (!done) return;  // nobody asked for it
  try {
    done(std::move(outcome));
  } catch (const std::exception& e) {
    log->Error("shard", "an answer could not be given: {}", e.what());
  }
}

LocalExecutor::LocalExecutor(storage::HotStore* store, const Clock* clock, Logger* log,
                             const PipelineOptions& options, std::unique_ptr<ShardWriter> writer)
    : Pipeline(store, clock, log, options),
      impl_(new Impl{clock, log, options_, &applier_, std::move(writer)}) {}

Result<std::unique_ptr<LocalExecutor>> LocalExecutor::Open(storage::HotStore* store,
                                                           const Clock* clock, Logger* log,
                                                           const PipelineOptions& options) {
  KDB_ASSIGN_OR_RETURN(std::unique_ptr<ShardWriter> writer,
                       ShardWriter::Open(store, clock, options));
  std::unique_ptr<LocalExecutor> executor(
      new LocalExecutor(store, clock, log, options, std::move(writer)));
  Impl* const impl = executor->impl_.get();
  impl->thread = std::thread([impl] { impl->Run(); });
  return executor;
}

LocalExecutor::~LocalExecutor() { Stop(); }

void LocalExecutor::Stop() {
  impl_->queue.Stop();
  if (impl_->thread.joinable()) impl_->thread.join();
}

void LocalExecutor::ReleaseMemory() { impl_->queue.ReleaseMemory(); }

void LocalExecutor::Submit(Command command) { impl_->queue.Submit(std::move(command)); }

LocalExecutor::Stats LocalExecutor::stats() const {
  const auto get = [](const std::atomic<uint64_t>& n) { return n.load(std::memory_order_relaxed); };
  return {get(impl_->commands),       get(impl_->batches),      get(impl_->rows),
          get(impl_->retries),        get(impl_->conflicts),    impl_->clock_watch.regressions(),
          impl_->clock_watch.leaps(), impl_->queue.held_bytes()};
}

}  // namespace kalamdb::shard
