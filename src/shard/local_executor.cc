// The commit thread and the queue in front of it.
#include <pthread.h>

#include <condition_variable>
#include <deque>
#include <future>
#include <mutex>
#include <thread>

#include "base/process_memory.h"
#include "catalog/write_cost.h"
#include "shard/commit_delay.h"
#include "shard/local_executor.h"
#include "shard/shard_writer.h"

namespace kalamdb::shard {
namespace {

using Done = std::function<void(CommandOutcome)>;

// Above this many slots an idle queue gives its memory back.
constexpr size_t kKeptSlots = 64;
// The writer keeps buffers up to this size between two batches.
constexpr size_t kKeptBytes = 64 << 10;
// The rows of a command up to this size go back to its sender (CommandOutcome::spent).
constexpr size_t kReturnedBytes = 2048;
// A clock that is corrected in small steps goes back by less than this.
constexpr int64_t kHarmlessMillis = 1000;
constexpr int64_t kLeapMillis = 60'000;
size_t BytesOf(const RowWrite& write) {
  return write.row.size() + write.replaced.size() + write.words.size() +
         (write.mutation == nullptr ? 0 : write.mutation->bytes());
}

// Commands that exceed one of these limits (rows and index entries, or their bytes) run one at a
// time, and all other commands run between two of them.
constexpr size_t kManyWrites = 500;
constexpr size_t kManyBytes = 128 << 10;

bool IsLong(const Command& command) {
  size_t writes = 0;
  size_t bytes = 0;
  for (const RowCommand& rows : command.rows) {
    const size_t per_row = rows.table->writes_per_row();
    // An index entry can be as long as its row.
    for (const RowWrite& w : rows.writes) {
      bytes += std::max<size_t>(BytesOf(w) * per_row, w.entry_bytes);
      writes += catalog::WriteCost{.fixed = per_row, .words = w.words}.writes();
    }
  }
  return writes > kManyWrites || bytes > kManyBytes;
}

size_t BytesOf(const Command& command) {
  size_t bytes = command.meta ? command.meta->batch.bytes() : 0;
  for (const TopicWrite& w : command.topics) bytes += sizeof w + w.message.size();
  for (const RowCommand& rows : command.rows) {
    bytes += rows.writes.size() * sizeof(RowWrite);
    for (const RowWrite& w : rows.writes) bytes += w.key.size() + BytesOf(w);
  }
  return bytes;
}

constexpr char kQueueFull[] = "the write queue is full; try again";
constexpr char kShuttingDown[] = "the server is shutting down";

}  // namespace

struct LocalExecutor::Impl {
  const Clock* clock;
  Logger* log;
  const PipelineOptions& options;
  RecordApplier* applier;
  std::unique_ptr<ShardWriter> writer = {};

  // A command from its submission to its answer.
  struct Pending {
    Command command;
    size_t bytes;
    uint64_t number;  // rises in the order of submission
    Status status = {};
    size_t first = 0, end = 0;  // its part of the record's changes
    std::vector<std::string> rows = {};
    bool is_long = false;
    bool postponed = false;  // it has gone back to the queue
    std::unique_ptr<ReferrerSearch> search = {};
  };

  std::mutex mutex;
  std::condition_variable wake;
  // Under the mutex.
  std::vector<Pending> queue;
  std::deque<Pending> long_queue;
  std::vector<Done> refused;  // answered from the commit thread, as everything is
  // Of the commands in both queues and of those that are being committed.
  size_t held_bytes = 0;
  uint64_t submitted = 0;
  bool holds_oversized = false;  // one that weighs more than max_queued_bytes; not in held_bytes
  bool sleeping = false;
  size_t awaited = 0;  // while the thread waits for so many commands in `queue`
  std::optional<std::promise<void>> releasing;  // of the thread that waits in ReleaseMemory
  bool stopping = false;

  // Written by the commit thread.
  std::atomic<uint64_t> commands{0}, batches{0}, rows{0}, retries{0}, conflicts{0}, regressions{0},
      leaps{0};

  int64_t clock_millis = 0;  // at the last commit; commit thread only, and so is the next
  int64_t clock_monotonic_millis = 0;
  bool clock_was_watched = false;  // since the start
  bool commits_fail = false;
  CommitDelay delay;
  CommitDelay::Wait next_wait;

  std::thread thread;  // last: it uses the rest

  [[nodiscard]] bool IsIdle() const {
    return queue.empty() && long_queue.empty() && refused.empty() && !stopping;
  }
  [[nodiscard]] bool NeedsNoDelay() const {
    return queue.size() >= awaited || !long_queue.empty() || !refused.empty() || stopping;
  }
  void Submit(Command&& command);
  void Run();
  void AwaitSenders(std::unique_lock<std::mutex>* lock);
  bool Take(std::vector<Pending>* taken, std::vector<Pending>* long_one,
            std::vector<Done>* turned_away);
  size_t CommitFrom(std::vector<Pending>* taken, size_t begin);
  bool WaitsForEarlier(const Pending& p);
  Status Apply();
  void CollectRows(Pending* p);
  void Finish(Pending* p);
  void Answer(const Done& done, CommandOutcome&& outcome);
  void Postpone(Pending* p);
  size_t Release(std::vector<Pending>* taken, size_t begin, size_t end);
  void WatchClock();
};

void LocalExecutor::Impl::Submit(Command&& command) {
  const size_t bytes = BytesOf(command);
  const bool oversized = bytes > options.max_queued_bytes;
  const bool is_long = command.is_barrier || (!command.is_paced && IsLong(command));
  bool wake_up = false;
  const char* refusal = kQueueFull;
  {
    std::lock_guard lock(mutex);
    if (stopping) refusal = kShuttingDown;
    const bool full = queue.size() + long_queue.size() >= options.max_queued_commands ||
                      (oversized ? holds_oversized : held_bytes + bytes > options.max_queued_bytes);
    if (!stopping && (!full || refused.size() < options.max_queued_commands)) {
      if (full) {
        refused.push_back(std::exchange(command.done, nullptr));
      } else {
        if (is_long) {
          long_queue.push_back({std::move(command), bytes, ++submitted});
          long_queue.back().is_long = true;
        } else {
          queue.push_back({std::move(command), bytes, ++submitted});
        }
        command.done = nullptr;
        if (oversized) {
          holds_oversized = true;
        } else {
          held_bytes += bytes;
        }
      }
      wake_up = std::exchange(sleeping, false) || (awaited != 0 && NeedsNoDelay());
      if (wake_up) awaited = 0;
    }
  }
  if (wake_up) wake.notify_one();
  if (command.done) command.done(Refusal(refusal));
}

// Puts a command behind the long ones, so that all get their turns. Under the mutex.
void LocalExecutor::Impl::Postpone(Pending* p) {
  try {
    if (stopping && !p->command.is_barrier) {
      p->status = Refusal(kShuttingDown).status;
      return;
    }
    p->is_long = true;
    long_queue.push_back(std::move(*p));
    p->postponed = true;
  } catch (const std::bad_alloc&) {
    p->status = NotEnoughMemory();
  }
}

// Returns how many commands wait in `queue`.
size_t LocalExecutor::Impl::Release(std::vector<Pending>* taken, size_t begin, size_t end) {
  std::lock_guard lock(mutex);
  for (size_t i = begin; i < end; ++i) {
    Pending& p = (*taken)[i];
    if (p.status.code() == ErrorCode::kPostponed) Postpone(&p);
    if (p.postponed) continue;
    if (p.bytes > options.max_queued_bytes) {
      holds_oversized = false;
    } else {
      held_bytes -= p.bytes;
    }
  }
  return queue.size();
}

bool LocalExecutor::Impl::WaitsForEarlier(const Pending& p) {
  if (!p.command.is_barrier) return false;
  const std::lock_guard lock(mutex);
  return std::ranges::any_of(long_queue, [&](const Pending& o) { return o.number < p.number; });
}

void LocalExecutor::Impl::AwaitSenders(std::unique_lock<std::mutex>* lock) {
  const CommitDelay::Wait wait = std::exchange(next_wait, {});
  awaited = wait.commands;
  if (!NeedsNoDelay()) {
    delay.AfterWait(wake.wait_for(*lock, wait.longest, [this] { return NeedsNoDelay(); }));
  }
  awaited = 0;
}

bool LocalExecutor::Impl::Take(std::vector<Pending>* taken, std::vector<Pending>* long_one,
                               std::vector<Done>* turned_away) {
  std::unique_lock lock(mutex);
  AwaitSenders(&lock);
  if (IsIdle()) {
    lock.unlock();
    writer->Shrink(kKeptBytes);
    if (taken->capacity() > kKeptSlots) std::vector<Pending>().swap(*taken);
    lock.lock();
    if (queue.empty() && queue.capacity() > kKeptSlots) std::vector<Pending>().swap(queue);
    while (IsIdle()) {
      sleeping = true;
      wake.wait(lock, [this] { return !sleeping; });
      if (auto done = std::exchange(releasing, std::nullopt)) {
        lock.unlock();
        writer->Shrink(0);
        ReleaseThreadMemory();
        done->set_value();
        lock.lock();
      }
    }
  }
  taken->swap(queue);
  if (!long_queue.empty()) {
    long_one->push_back(std::move(long_queue.front()));
    long_queue.pop_front();
  }
  turned_away->swap(refused);
  return !taken->empty() || !long_one->empty() || !turned_away->empty();
}

void LocalExecutor::Impl::Run() {
  pthread_setname_np(pthread_self(), "kdb-commit");
  std::vector<Pending> taken, long_one;
  long_one.reserve(1);  // taking commands must not allocate: nobody could answer its failure
  std::vector<Done> turned_away;
  while (Take(&taken, &long_one, &turned_away)) {
    for (const Done& done : turned_away) Answer(done, Refusal(kQueueFull));
    turned_away.clear();
    for (size_t next = 0; next < taken.size();) next = CommitFrom(&taken, next);
    taken.clear();
    if (!long_one.empty()) CommitFrom(&long_one, 0);
    long_one.clear();
  }
}

// Commits one batch of the commands from `begin` on; returns where the next one begins.
size_t LocalExecutor::Impl::CommitFrom(std::vector<Pending>* taken, size_t begin) {
  const BusyStep step(options.log);
  size_t end = begin;
  while (end < taken->size()) {
    Pending& p = (*taken)[end];
    // Listeners must see this command's change of the catalog after the rows of earlier commands,
    // and before its own rows and those of later commands. So it gets a batch of its own.
    const bool alone = p.command.meta && applier->TouchesCachedMetadata(p.command.meta->batch);
    if ((alone || p.is_long) && end > begin) break;
    ++end;
    p.first = writer->record().changes();
    p.status =
        WaitsForEarlier(p) ? Status(ErrorCode::kPostponed, "") : writer->Add(&p.command, &p.search);
    p.end = writer->record().changes();
    if (alone || p.is_long || writer->bytes() >= options.max_batch_bytes) break;
  }

  const bool wrote = writer->bytes() != 0;
  const int64_t began = clock->MonotonicMicros();
  const Status committed = Apply();
  const CommitDelay::Micros duration(clock->MonotonicMicros() - began);
  if (!committed.ok()) {
    // The next ones most likely fail for the same reason.
    const bool handed_over = options.log != nullptr && committed.code() == ErrorCode::kUnavailable;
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
  WatchClock();
  // First, so that an answered sender may submit again.
  const size_t queued = Release(taken, begin, end);
  if (wrote && end == taken->size()) next_wait = delay.AfterBatch(duration, end, queued);
  for (size_t i = begin; i < end; ++i) Finish(&(*taken)[i]);
  writer->Clear(committed.ok());
  return end;
}

Status LocalExecutor::Impl::Apply() {
  KDB_RETURN_IF_ERROR(writer->Finish());
  if (writer->record().writes().empty()) return {};
  if (options.log == nullptr) {
    return applier->Write(writer->record(), writer->record().needs_sync());
  }
  KDB_RETURN_IF_ERROR(options.log->Agree(writer->finished()));
  const Status applied = applier->WriteAgreed(writer->record(), options.log);
  if (applied.ok()) return {};
  options.log->OnBehind();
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
      const ChangedRow row = writer->record().change(i);
      p->rows[first_row[origin.row_command] + origin.write] =
          row.new_row.empty() ? row.old_row : row.new_row;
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

void LocalExecutor::Impl::WatchClock() {
  const int64_t now = clock->WallMillis();
  const int64_t back = clock_millis - now;
  const int64_t monotonic = clock->MonotonicMicros() / 1000;
  const int64_t passed = monotonic - clock_monotonic_millis;
  const bool knows_time_passed = std::exchange(clock_was_watched, true);
  clock_millis = now;
  clock_monotonic_millis = monotonic;
  if (knows_time_passed && -back - passed >= kLeapMillis) {
    leaps.fetch_add(1, std::memory_order_relaxed);
    log->Warn("shard",
              "the clock jumped ahead by {} s, or the machine was suspended for so long: tokens "
              "expire and old rows are removed by the new time",
              (-back - passed) / 1000);
  }
  if (back < kHarmlessMillis) return;
  regressions.fetch_add(1, std::memory_order_relaxed);
  log->Warn("shard",
            "the clock went back by {} s: versions of rows go on from the last one; tokens that "
            "were issued meanwhile are refused",
            back / 1000);
}

LocalExecutor::LocalExecutor(storage::HotStore* store, const Clock* clock, Logger* log,
                             const PipelineOptions& options)
    : Pipeline(store, clock, log, options), impl_(new Impl{clock, log, options_, &applier_}) {}

Result<std::unique_ptr<LocalExecutor>> LocalExecutor::Open(storage::HotStore* store,
                                                           const Clock* clock, Logger* log,
                                                           const PipelineOptions& options) {
  std::unique_ptr<LocalExecutor> executor(new LocalExecutor(store, clock, log, options));
  Impl* const impl = executor->impl_.get();
  KDB_ASSIGN_OR_RETURN(impl->writer, ShardWriter::Open(store, clock, options));
  // The clock may have gone back while the server was down.
  impl->clock_millis = SnowflakeMillis(impl->writer->last_seq());
  impl->thread = std::thread([impl] { impl->Run(); });
  return executor;
}

LocalExecutor::~LocalExecutor() { Stop(); }

void LocalExecutor::Stop() {
  {
    std::lock_guard lock(impl_->mutex);
    impl_->stopping = true;
    impl_->sleeping = false;
  }
  impl_->wake.notify_one();
  if (impl_->thread.joinable()) impl_->thread.join();
}

void LocalExecutor::ReleaseMemory() {
  std::promise<void> done;
  const std::future<void> released = done.get_future();
  {
    std::lock_guard lock(impl_->mutex);
    if (!std::exchange(impl_->sleeping, false)) return;
    impl_->releasing = std::move(done);
  }
  impl_->wake.notify_one();
  released.wait();
}

void LocalExecutor::Submit(Command command) { impl_->Submit(std::move(command)); }

LocalExecutor::Stats LocalExecutor::stats() const {
  const auto get = [](const std::atomic<uint64_t>& n) { return n.load(std::memory_order_relaxed); };
  const std::lock_guard lock(impl_->mutex);
  return {get(impl_->commands),  get(impl_->batches),     get(impl_->rows),  get(impl_->retries),
          get(impl_->conflicts), get(impl_->regressions), get(impl_->leaps), impl_->held_bytes};
}

}  // namespace kalamdb::shard
