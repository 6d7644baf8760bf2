// The commit thread: it takes commands from their queue, commits them in batches and answers them.
//
// Without a cluster a batch is decided, written and answered before the next one begins. In a
// cluster it is in flight until a majority has its record, and later batches are decided meanwhile
// (docs/decisions/092-records-in-flight.md). Batches are applied and answered in their order.
#include <pthread.h>

#include <deque>
#include <iterator>
#include <thread>

#include "base/round_trips.h"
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

  // A batch that is decided and not answered. One without writes waits too, because its answers may
  // rest on earlier records.
  struct Flight {
    std::vector<Pending> commands;
    DecidedBatch batch = {};
    size_t bytes = 0;
    Status proposed = {};  // an error: the log has not taken the record
    RecordLog::Proposal proposal = {};
    int64_t began_micros = 0;
    bool ends_turn = false;
  };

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
  std::deque<Flight> flights = {};  // the oldest first
  RoundTrips agreements = {};

  std::thread thread;  // last: it uses the rest

  void Run();
  bool TakeTurn(CommandQueue::Turn* turn);
  void Commit(std::vector<Pending>* taken);
  size_t Decide(std::span<Pending> waiting);
  void WriteAlone(std::span<Pending> decided, bool ends_turn);
  void Propose(std::span<Pending> decided, bool ends_turn);
  [[nodiscard]] bool MayDecideAhead() const;
  void AwaitFlights();
  Status ApplyAgreed(const CommitRecord& record);
  void EndOldestFlight(const Status& committed);
  void Complete(std::span<Pending> decided, const DecidedBatch& batch, const Status& committed,
                std::optional<CommitDelay::Micros> last_took);
  void CollectRows(const DecidedBatch& batch, Pending* p);
  void Finish(const CommitRecord& record, Pending* p);
  void Answer(const Done& done, CommandOutcome&& outcome);
  [[nodiscard]] CommitDelay::Micros Since(int64_t micros) const {
    return CommitDelay::Micros(clock->MonotonicMicros() - micros);
  }
};

void LocalExecutor::Impl::Run() {
  pthread_setname_np(pthread_self(), "kdb-commit");
  for (CommandQueue::Turn turn; TakeTurn(&turn);) {
    for (const Done& done : turn.refused) Answer(done, CommandQueue::Full());
    turn.refused.clear();
    Commit(&turn.short_ones);
    Commit(&turn.long_one);
  }
}

// False: the queue is stopped, and everything is answered.
bool LocalExecutor::Impl::TakeTurn(CommandQueue::Turn* turn) {
  while (!flights.empty()) {
    AwaitFlights();
    if (!flights.empty() && MayDecideAhead() && queue.TakeIfAny(turn)) return true;
  }
  return queue.Take(turn);
}

// Commits the commands in one or more batches, and empties `taken`.
void LocalExecutor::Impl::Commit(std::vector<Pending>* taken) {
  for (std::span<Pending> rest(*taken); !rest.empty();) {
    // A long command needs all flights to end: it may search the store, and a barrier looks for
    // commands that were postponed.
    while (!flights.empty() && (rest.front().is_long || !MayDecideAhead())) AwaitFlights();
    const std::span<Pending> decided = rest.first(Decide(rest));
    rest = rest.subspan(decided.size());
    if (options.record_log == nullptr) {
      WriteAlone(decided, rest.empty());
    } else {
      Propose(decided, rest.empty());
    }
  }
  taken->clear();
}

// Gives the writer the commands of one batch, and returns their number.
size_t LocalExecutor::Impl::Decide(std::span<Pending> waiting) {
  const BusyStep step(options.record_log);
  size_t end = 0;
  for (Pending& p : waiting) {
    // Listeners must see this command's change of the catalog after the rows of earlier commands,
    // and before its own rows and those of later commands. So it gets a batch of its own.
    const bool alone = p.command.meta && applier->TouchesCachedMetadata(p.command.meta->batch);
    if ((alone || p.is_long) && end != 0) break;
    ++end;
    p.first = writer->batch().record.changes();
    p.status = queue.WaitsForEarlier(p) ? Status(ErrorCode::kPostponed, "")
                                        : writer->Add(&p.command, &p.search);
    p.end = writer->batch().record.changes();
    if (alone || p.is_long || writer->bytes() >= options.max_batch_bytes) break;
  }
  return end;
}

// For a server without a cluster. It allocates nothing whose failure it could not answer.
void LocalExecutor::Impl::WriteAlone(std::span<Pending> decided, bool ends_turn) {
  const int64_t began = clock->MonotonicMicros();
  const CommitRecord& record = writer->batch().record;
  Status committed = writer->Finish();
  if (committed.ok() && !record.writes().empty())
    committed = applier->Write(record, record.needs_sync());
  Complete(decided, writer->batch(), committed,
           ends_turn ? std::optional(Since(began)) : std::nullopt);
  writer->Clear(committed.ok());
}

// A failure to allocate ends the process here. The other nodes go on.
void LocalExecutor::Impl::Propose(std::span<Pending> decided, bool ends_turn) {
  Flight& flight = flights.emplace_back();
  flight.ends_turn = ends_turn;
  flight.began_micros = clock->MonotonicMicros();
  flight.bytes = writer->bytes();
  flight.proposed = writer->Finish();
  flight.commands.assign(std::move_iterator(decided.begin()), std::move_iterator(decided.end()));
  if (flight.proposed.ok() && flight.bytes != 0) {
    const Result<RecordLog::Proposal> proposal = options.record_log->Propose(writer->finished());
    flight.proposed = proposal.status();
    if (proposal.ok()) flight.proposal = *proposal;
  }
  writer->Detach(&flight.batch);
}

// Needs a flight. A record that changes metadata is applied first: the catalog learns of a change
// only then, and only such a record deletes ranges.
bool LocalExecutor::Impl::MayDecideAhead() const {
  size_t bytes = 0;
  for (const Flight& flight : flights) bytes += flight.bytes;
  return flights.size() < RoundTrips::kMostInFlight &&
         bytes < std::min(RoundTrips::kMostBytesInFlight, options.max_batch_bytes) &&
         flights.back().proposed.ok() && !flights.back().batch.record.changes_meta() &&
         !writer->IsFull();
}

// Applies and answers the flights that are agreed on, until none is left or the next batch is due.
void LocalExecutor::Impl::AwaitFlights() {
  const auto until = std::chrono::steady_clock::now() + agreements.spacing();
  while (!flights.empty()) {
    const Flight& oldest = flights.front();
    Status committed = oldest.proposed;
    if (committed.ok() && oldest.bytes != 0) {
      const Result<bool> agreed = options.record_log->AwaitAgreement(oldest.proposal, until);
      if (agreed.ok() && !*agreed) return;
      committed = agreed.status();
      if (committed.ok()) {
        agreements.Note(Since(oldest.began_micros));
        committed = ApplyAgreed(oldest.batch.record);
      }
    }
    EndOldestFlight(committed);
    // The later records build on this one, so this store must not get them either.
    while (!committed.ok() && !flights.empty()) {
      const Status& proposed = flights.front().proposed;
      EndOldestFlight(proposed.ok() ? committed : Status(proposed));
    }
  }
}

Status LocalExecutor::Impl::ApplyAgreed(const CommitRecord& record) {
  const BusyStep step(options.record_log);
  const Status applied = applier->WriteAgreed(record, options.record_log);
  if (applied.ok()) return {};
  log->Repeated(LogLevel::kError, "shard", "a committed record cannot be applied: {}",
                applied.message());
  options.record_log->OnBehind();
  return {ErrorCode::kOutcomeUnknown,
          "the cluster may have the write, and this node cannot apply it"};
}

void LocalExecutor::Impl::EndOldestFlight(const Status& committed) {
  const BusyStep step(options.record_log);
  Flight& oldest = flights.front();
  const bool is_last = oldest.ends_turn && flights.size() == 1;
  Complete(oldest.commands, oldest.batch, committed,
           is_last ? std::optional(Since(oldest.began_micros)) : std::nullopt);
  writer->Retire(oldest.batch, committed.ok());
  flights.pop_front();
}

// Tells the listeners of a batch, and answers its commands. `last_took`: how long the batch took to
// become durable, if the thread turns to the queue next.
void LocalExecutor::Impl::Complete(std::span<Pending> decided, const DecidedBatch& batch,
                                   const Status& committed,
                                   std::optional<CommitDelay::Micros> last_took) {
  const bool wrote = !batch.record.writes().empty();
  if (!committed.ok()) {
    // The next ones most likely fail for the same reason.
    const bool handed_over =
        options.record_log != nullptr && committed.code() == ErrorCode::kUnavailable;
    if (!handed_over && !std::exchange(commits_fail, true)) {
      log->Repeated(LogLevel::kError, "shard", "commit of {} commands failed: {}", decided.size(),
                    committed.message());
    }
    for (Pending& p : decided) {
      // A refusal may have rested on rows that are dropped; nothing was written for it in any case.
      p.status = p.status.ok() ? committed
                               : Status(ErrorCode::kUnavailable,
                                        "the write was not tried, because one before it failed");
      p.first = p.end;
    }
  } else {
    for (Pending& p : decided) {
      if (p.status.code() == ErrorCode::kPostponed) continue;
      CollectRows(batch, &p);
      // Long rows are freed before live queries copy them.
      if (BytesOf(p.command) > kReturnedBytes) p.command.rows.clear();
    }
    if (wrote) {
      commits_fail = false;
      batches.fetch_add(1, std::memory_order_relaxed);
      applier->NotifyListeners(batch.record);
      if (options.observer != nullptr) {
        options.observer->OnApplied(batch.record);
        options.observer->OnDecided(batch.due, batch.topic_events);
      }
    }
  }
  clock_watch.Check();
  // First, so that an answered sender may submit again.
  const size_t queued = queue.Release(decided);
  if (wrote && last_took) queue.NoteLastBatch(*last_took, decided.size(), queued);
  for (Pending& p : decided) Finish(batch.record, &p);
}

// Takes the rows that its sender asked for out of the record.
void LocalExecutor::Impl::CollectRows(const DecidedBatch& batch, Pending* p) {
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
      const DecidedBatch::Origin& origin = batch.origins[i];
      if (!parts[origin.row_command].want_rows) continue;
      p->rows[first_row[origin.row_command] + origin.write] = batch.record.change(i).returned();
    }
  } catch (const std::exception&) {
    p->status = Status(ErrorCode::kOutcomeUnknown,
                       "the write is done; there is no memory to return its rows");
  }
}

void LocalExecutor::Impl::Finish(const CommitRecord& record, Pending* p) {
  if (p->postponed) return;
  CommandOutcome outcome;
  if (p->status.ok()) {
    for (size_t i = p->first; i < p->end; ++i) {
      const ChangedRow row = record.change(i);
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
