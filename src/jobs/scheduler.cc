#include "jobs/scheduler.h"

#include <fmt/format.h>

#include <compare>

#include "base/exception_status.h"

namespace kalamdb::jobs {

namespace {

constexpr int64_t kMaxBackoffMillis = 10 * 60'000;
// Recurring work that failed or was killed.
constexpr int64_t kRecurringPauseMillis = 3'600'000;
// Recurring work whose failure may pass, as a full disk does. It may be what frees the disk.
constexpr int64_t kRecurringRetryMillis = 60'000;
// The pause when no worker thread was available, or a record could not be written.
constexpr int64_t kBlockedPauseMillis = 10'000;
// How often the oldest job gives its turn to other accounts. Younger jobs of the server wait behind
// it, so there has to be a bound.
constexpr int kMostTurnsGiven = 4;
constexpr int64_t kDayMillis = 86'400'000;
constexpr int64_t kMaxWaitMillis = 30 * kDayMillis;

template <typename Run>
auto CallHandler(const Run& run, JobContext* context) -> decltype(run(*context)) {
  try {
    return run(*context);
  } catch (const std::exception& e) {
    return kalamdb::StatusOf(e);
  }
}

void LogEnd(Logger* log, const JobRecord& job) {
  log->Log(job.status == JobStatus::kFailed ? LogLevel::kWarn : LogLevel::kInfo, "jobs",
           "[{}] {} {}: {}", job.id, job.type, StatusName(job.status), job.message);
}

}  // namespace

const JobType* Jobs::Impl::FindType(std::string_view name) const {
  const auto type =
      std::find_if(types.begin(), types.end(), [&](const JobType& t) { return t.name == name; });
  return type == types.end() ? nullptr : &*type;
}

std::string Jobs::Impl::NextId(std::string_view prefix) {
  last_number = std::max(last_number + 1, deps.clock->WallMillis());
  return JobBook::MakeId(prefix, last_number);
}

void Jobs::Impl::Pause(Entry* entry, int64_t millis) const {
  entry->state = Entry::State::kWaiting;
  entry->due_micros = deps.clock->MonotonicMicros() + millis * 1000;
}

// Begins what is due while there is room, and sets the timer to what is due next. Every run that
// ends calls it again.
void Jobs::Impl::Dispatch() noexcept {
  if (!started || stopping) return;
  int64_t wait_micros = kBlockedPauseMillis * 1000;
  try {
    wait_micros = BeginWhatIsDue();
  } catch (const std::exception&) {
    // Memory is short. What has not begun is still due when the timer rings.
  }
  deps.set_timer(wait_micros == kNever ? -1 : wait_micros);
}

// Returns the microseconds until more is due.
int64_t Jobs::Impl::BeginWhatIsDue() {
  const int64_t now = deps.clock->MonotonicMicros();
  const int64_t now_millis = deps.clock->WallMillis();
  int64_t wait_micros = kNever;
  for (Recurring& work : recurring) {
    const int64_t due = work.due_millis;
    if (work.running || due == kNever) continue;
    if (due > now_millis) {
      const int64_t soon = std::min(due, now_millis + kMaxWaitMillis);
      const int64_t round = work.type.round_millis;
      const int64_t rounded = (soon + round - 1) / round * round;
      wait_micros = std::min(wait_micros, (rounded - now_millis) * 1000);
    } else if (running < deps.max_concurrent && (!work.needs_files || FilesAreFree())) {
      Begin(&work);
      if (!work.running) wait_micros = std::min(wait_micros, kBlockedPauseMillis * 1000);
    }
  }
  const auto may_begin = [&](const Entry& entry) {
    return entry.state == Entry::State::kWaiting && entry.due_micros <= now &&
           running < deps.max_concurrent && (!entry.needs_files || FilesAreFree());
  };
  // The oldest job gets the turn. If it is an account's, the accounts share that turn fairly.
  bool accounts_may = true;
  for (const auto& [order, entry] : open) {
    if (entry->account.empty() && may_begin(*entry)) Launch(entry);
    while (accounts_may && !entry->account.empty() && may_begin(*entry)) {
      const EntryPtr next = NextOfAccounts(entry, may_begin);
      accounts_may = next != nullptr;
      if (!accounts_may) break;
      if (next->account != entry->account) ++entry->turns_given;
      Launch(next);
    }
  }
  for (const auto& [order, entry] : open) {
    if (entry->state == Entry::State::kWaiting && entry->due_micros > now) {
      wait_micros = std::min(wait_micros, entry->due_micros - now);
    }
  }
  return wait_micros;
}

// Ordinary accounts together get half of the workers, so that the server's own jobs go on. The
// account with the fewest running jobs goes first, then that with the fewest open ones, so that
// nobody waits behind the backlog of others.
Jobs::Impl::EntryPtr Jobs::Impl::NextOfAccounts(
    const EntryPtr& oldest, const std::function<bool(const Entry&)>& may_begin) const {
  struct Load {
    size_t running = 0, open = 0;
    auto operator<=>(const Load&) const = default;
  };
  std::map<std::string_view, Load> loads;
  size_t taken = 0;
  for (const auto& [order, entry] : open) {
    if (entry->account.empty()) continue;
    const size_t runs = entry->state == Entry::State::kRunning ? 1 : 0;
    Load& load = loads[entry->account];
    load.running += runs;
    ++load.open;
    taken += runs;
  }
  if (taken >= std::max(1U, deps.max_concurrent / 2)) return nullptr;
  if (oldest->turns_given >= kMostTurnsGiven &&
      loads[oldest->account].running < kMaxRunningJobsOfAccount)
    return oldest;
  EntryPtr next;
  Load least;
  for (const auto& [order, entry] : open) {
    if (entry->account.empty() || !may_begin(*entry)) continue;
    const Load load = loads[entry->account];
    if (load.running >= kMaxRunningJobsOfAccount || (next != nullptr && load >= least)) continue;
    next = entry;
    least = load;
  }
  return next;
}

void Jobs::Impl::Begin(Recurring* work) {
  auto entry = std::make_shared<Entry>();
  entry->recurring = work;
  entry->needs_files = std::exchange(work->needs_files, false);
  JobRecord& job = entry->record;
  job.id = NextId(work->type.prefix);
  job.type = work->type.name;
  job.parameters = work->type.parameters;
  job.node_id = deps.node_id;
  job.created_millis = job.updated_millis = job.started_millis = deps.clock->WallMillis();
  job.status = JobStatus::kRunning;
  // What comes up from now on counts for the next run.
  work->due_millis = kNever;
  try {
    Launch(entry);
  } catch (const std::exception&) {
    // As if there were no worker.
  }
  work->running = entry->state == Entry::State::kRunning;
  if (work->running) {
    open.emplace(JobBook::OrderOf(job.id), entry);
  } else {
    work->due_millis = deps.clock->WallMillis() + kBlockedPauseMillis;
  }
}

// The run counts only once a worker has it. It cannot end before that, because `mutex` is held.
void Jobs::Impl::Launch(const EntryPtr& entry) {
  const std::string_view what = entry->recurring != nullptr ? entry->recurring->type.name
                                : entry->type != nullptr    ? entry->type->name
                                                            : "job";
  if (!deps.run_on_worker(what, [this, entry, files = entry->needs_files] { Run(entry, files); })) {
    return Pause(entry.get(), kBlockedPauseMillis);
  }
  entry->state = Entry::State::kRunning;
  ++running;
  files_taken |= std::exchange(entry->needs_files, false);
}

void Jobs::Impl::CountEndedJob() noexcept {
  ++ended_jobs;
  for (Recurring& work : recurring) {
    if (work.type.every_jobs != 0 && ended_jobs % work.type.every_jobs == 0) work.due_millis = 0;
  }
}

void Jobs::Impl::EndRun(const EntryPtr& entry, std::optional<int64_t> pause_millis) noexcept {
  --running;
  if (pause_millis) {
    Pause(entry.get(), *pause_millis);
  } else {
    std::erase_if(open, [&](const auto& job) { return job.second == entry; });
    ended.notify_all();
    if (entry->recurring == nullptr) CountEndedJob();
  }
  Dispatch();
}

void Jobs::Impl::EndRecurringRun(const EntryPtr& entry, int64_t next_due_millis) noexcept {
  Recurring& work = *entry->recurring;
  work.running = false;
  work.due_millis = std::min(work.due_millis.load(), next_due_millis);
  EndRun(entry, std::nullopt);
}

bool Jobs::Impl::Lease::TryTake() {
  if (held_) return true;
  const std::lock_guard lock(jobs_->mutex);
  held_ = jobs_->FilesAreFree();
  jobs_->files_taken |= held_;
  if (refused_ != nullptr) *refused_ = !held_;
  return held_;
}

void Jobs::Impl::Lease::Release() {
  if (!std::exchange(held_, false)) return;
  const std::lock_guard lock(jobs_->mutex);
  jobs_->files_taken = false;
  jobs_->ended.notify_all();
  jobs_->Dispatch();
}

bool Jobs::Impl::Lease::wanted() const {
  const std::lock_guard lock(jobs_->mutex);
  return jobs_->statements_waiting != 0 ||
         std::ranges::any_of(jobs_->recurring, &Recurring::needs_files) ||
         std::ranges::any_of(jobs_->open, [](const auto& job) { return job.second->needs_files; });
}

void Jobs::Impl::Run(const EntryPtr& entry, bool has_files) {
  try {
    return entry->recurring != nullptr ? RunRecurring(entry, has_files) : RunJob(entry, has_files);
  } catch (const std::exception&) {
    // It arose outside of the handler, and before the end of the run. The job counts as
    // interrupted.
  }
  const std::lock_guard change(changing);
  const std::lock_guard lock(mutex);
  if (entry->recurring != nullptr) {
    return EndRecurringRun(entry, deps.clock->WallMillis() + kRecurringRetryMillis);
  }
  EndRun(entry, entry->killed ? std::nullopt : std::optional(kBlockedPauseMillis));
}

// Each run walks all open jobs, so the pause grows with their number.
int64_t Jobs::Impl::PauseToPoll(Entry* entry, int64_t wanted_millis) {
  constexpr int64_t kMillisPerOpenJob = 5;
  const std::lock_guard lock(mutex);
  entry->polls = wanted_millis != 0;
  return entry->polls ? std::max(wanted_millis, kMillisPerOpenJob * std::ssize(open)) : 0;
}

void Jobs::Impl::RunJob(const EntryPtr& entry, bool has_files) {
  int64_t pause_millis = 0;
  Lease files(this, has_files, &entry->needs_files);
  JobRecord record = Work(entry.get(), &files, &pause_millis);
  // The next copy must not hold a record which says that this one still runs.
  if (entry->type == nullptr || !entry->type->copies_database) files.Release();
  RecordOutcome(entry, std::move(record), pause_millis);
}

// Calls the handler. Returns the record afterwards: finished, or to be run again after a pause.
JobRecord Jobs::Impl::Work(Entry* entry, Lease* files, int64_t* pause_millis) {
  JobRecord job;
  {
    const std::lock_guard lock(mutex);
    // The job has finished, but the last attempt to record that failed.
    if (IsFinished(entry->record.status)) return entry->record;
    entry->record.status = JobStatus::kRunning;
    entry->record.node_id = deps.node_id;  // another leader may have queued it
    if (entry->record.started_millis == 0) entry->record.started_millis = deps.clock->WallMillis();
    job = entry->record;
  }
  const auto finish = [&](JobStatus status, std::string message) {
    job.status = status;
    job.message = std::move(message);
    job.finished_millis = deps.clock->WallMillis();
  };
  if (entry->type == nullptr) {
    finish(JobStatus::kFailed, fmt::format("this server has no jobs of type '{}'", job.type));
    return job;
  }
  if (entry->type->copies_database) {
    if (!files->TryTake()) return job;
    // The next start, also that of the copy, has to know that this one began.
    const std::lock_guard change(changing);
    if (entry->killed || !book.SaveOpen(job).ok()) {
      *pause_millis = kBlockedPauseMillis;
      return job;
    }
  }
  StopToken stop;
  stop.WatchServer(&entry->stopped);
  JobContext context{job.id,         job.parameters,           job.progress, stop,
                     entry->stopped, deps.reclaim_on_replicas, files,        deps.reclaim_later};
  context.refuse_kill = [&] {
    const std::lock_guard change(changing);
    return entry->refuses_kill = !entry->killed;
  };
  const Result<JobOutcome> outcome = CallHandler(entry->type->run, &context);
  job.progress = std::move(context.progress);
  if (outcome.ok()) {
    switch (outcome->kind) {
      case JobOutcome::Kind::kCompleted:
        finish(JobStatus::kCompleted, outcome->message);
        break;
      case JobOutcome::Kind::kSkipped:
        finish(JobStatus::kSkipped, outcome->message);
        break;
      case JobOutcome::Kind::kAgain:
        *pause_millis = PauseToPoll(entry, outcome->pause_millis);
        job.message.clear();
        break;
    }
  } else if (IsTransient(outcome.code()) && job.retries < job.max_retries) {
    const auto backoff = static_cast<int64_t>(deps.retry_backoff_ms) << std::min(job.retries, 20U);
    *pause_millis = std::clamp<int64_t>(backoff, 1, kMaxBackoffMillis);
    ++job.retries;
    job.status = JobStatus::kRetrying;
    job.message = outcome.status().message();
    // A job that was killed, or stopped with the server, is not tried again now.
    if (!entry->stopped) {
      deps.log->Warn("jobs", "[{}] tried again in {} ms: {}", job.id, *pause_millis,
                     outcome.status().message());
    }
  } else {
    if (entry->failure != nullptr) *entry->failure = outcome.status();
    finish(JobStatus::kFailed, std::string(outcome.status().message()));
    if (job.retries > 0) job.trace = fmt::format("after {} retries", job.retries);
  }
  return job;
}

// Records the outcome of a run, unless the job was killed meanwhile or the server ended the run.
void Jobs::Impl::RecordOutcome(const EntryPtr& entry, JobRecord record, int64_t pause_millis) {
  const std::lock_guard change(changing);
  bool cut_off = false;
  bool changed = false;
  {
    const std::lock_guard lock(mutex);
    cut_off =
        stopping && (record.status == JobStatus::kFailed || record.status == JobStatus::kRetrying);
    changed = record.progress != entry->record.progress || record.retries != entry->record.retries;
  }
  const bool finished = IsFinished(record.status);
  if (!finished) entry->refuses_kill = false;
  record.updated_millis = deps.clock->WallMillis();
  Status saved;
  if (!entry->killed && !cut_off) {
    if (finished) {
      saved = book.Finish(record, {});
    } else if (changed) {
      saved = book.SaveOpen(record);
    }
  }
  if (!saved.ok()) {
    deps.log->Warn("jobs", "[{}] its record could not be written: {}", record.id, saved.message());
  } else if (finished && !entry->killed && !cut_off) {
    LogEnd(deps.log, record);
  }

  const std::lock_guard lock(mutex);
  if (entry->killed || (finished && saved.ok())) return EndRun(entry, std::nullopt);
  entry->record = std::move(record);
  EndRun(entry, finished ? kBlockedPauseMillis : pause_millis);
}

void Jobs::Impl::RunRecurring(const EntryPtr& entry, bool has_files) {
  Recurring& work = *entry->recurring;
  Lease files(this, has_files, &work.needs_files);
  JobRecord job = entry->record;  // nobody else changes it
  StopToken stop;
  stop.WatchServer(&entry->stopped);
  JobContext context{job.id,         job.parameters,           {},     stop,
                     entry->stopped, deps.reclaim_on_replicas, &files, deps.reclaim_later};
  const Result<RecurringOutcome> outcome = CallHandler(work.type.run, &context);
  files.Release();

  const std::lock_guard change(changing);
  const int64_t now = deps.clock->WallMillis();
  const Status& error = outcome.ok() ? outcome->failed : outcome.status();
  const bool failed = !error.ok() && !entry->stopped;
  if (!entry->killed && (failed || (outcome.ok() && !outcome->message.empty()))) {
    job.status = failed ? JobStatus::kFailed : JobStatus::kCompleted;
    job.message = failed ? std::string(error.message()) : outcome->message;
    job.updated_millis = job.finished_millis = now;
    const bool same_day = work.last.finished_millis / kDayMillis == now / kDayMillis;
    const Status saved = book.Finish(job, same_day ? work.last.id : std::string());
    LogEnd(deps.log, job);
    if (saved.ok()) work.last = job;
  }

  const std::lock_guard lock(mutex);
  const int64_t pause =
      failed && IsTransient(error.code()) ? kRecurringRetryMillis : kRecurringPauseMillis;
  EndRecurringRun(entry, outcome.ok() && !entry->killed ? outcome->next_due_millis : now + pause);
}

// The commit that the job was part of is over, whatever came of it.
void Jobs::Impl::Committed(const std::string& id) {
  const Result<bool> there = book.IsOpen(id);
  if (!there.ok()) {
    deps.log->Warn("jobs", "[{}] begins at the next start: {}", id, there.status().message());
  }
  const std::lock_guard lock(mutex);
  const auto entry = open.find(JobBook::OrderOf(id));
  if (there.ok() && *there) {
    Pause(entry->second.get(), 0);
    Dispatch();
  } else {
    open.erase(entry);
    ended.notify_all();
  }
}

}  // namespace kalamdb::jobs
