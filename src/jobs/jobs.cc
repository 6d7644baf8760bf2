#include "jobs/jobs.h"

#include <fmt/format.h>

#include <chrono>
#include <vector>

#include "jobs/scheduler.h"

namespace kalamdb::jobs {

constexpr std::chrono::milliseconds kStopCheckInterval(50);

JobTicket::~JobTicket() {
  if (jobs_ != nullptr) jobs_->impl_->Committed(id_);
}

Jobs::Jobs(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Jobs::~Jobs() = default;

Result<std::unique_ptr<Jobs>> Jobs::Open(const JobsDeps& deps) {
  auto impl = std::make_unique<Impl>(deps);
  KDB_ASSIGN_OR_RETURN(impl->last_number, impl->book.LastNumber());
  KDB_ASSIGN_OR_RETURN(std::vector<JobRecord> left, impl->book.ReadOpen([&](const Status& bad) {
    deps.log->Error("jobs", "a job is left out: {}", bad.message());
  }));
  for (JobRecord& job : left) {
    auto entry = std::make_shared<Impl::Entry>();
    entry->record = std::move(job);
    impl->Pause(entry.get(), 0);
    impl->open.emplace(JobBook::OrderOf(entry->record.id), std::move(entry));
  }
  return std::unique_ptr<Jobs>(new Jobs(std::move(impl)));
}

void Jobs::Register(JobType type) { impl_->types.push_back(std::move(type)); }

RecurringWork* Jobs::Register(RecurringType type) {
  return &impl_->recurring.emplace_back(impl_.get(), std::move(type));
}

void Jobs::Start(bool restored, int64_t rewound_millis) {
  const std::lock_guard lock(impl_->mutex);
  for (const auto& [order, entry] : impl_->open) {
    entry->type = impl_->FindType(entry->record.type);
    JobRecord& job = entry->record;
    if (entry->type == nullptr || entry->type->resumes) continue;
    const bool was_running = job.status == JobStatus::kRunning;
    // A copy that has not begun is still wanted, but not of older data: it could replace a copy
    // of newer data.
    const bool of_older_data = restored || job.created_millis < rewound_millis;
    if (entry->type->copies_database && !was_running && !of_older_data) continue;
    if (restored && was_running && entry->type->copies_database) {
      job.status = JobStatus::kCompleted;
      job.message = "Made the copy that this database was restored from";
    } else {
      job.status = JobStatus::kFailed;
      job.message = "Server restarted";
      job.trace = was_running ? "Job was running when server shut down" : "";
    }
    job.finished_millis = impl_->deps.clock->WallMillis();
  }
  impl_->started = true;
  impl_->Dispatch();
}

void Jobs::Stop() {
  const std::lock_guard lock(impl_->mutex);
  impl_->stopping = true;
  for (const auto& [order, entry] : impl_->open) entry->stopped = true;
  impl_->deps.set_timer(-1);
}

Result<JobTicket> Jobs::AddTo(catalog::MetaChange* change, JobRequest request) {
  Impl& s = *impl_;
  const JobType* type = s.FindType(request.type);
  if (type == nullptr) return InternalError(fmt::format("no job type '{}'", request.type));
  auto entry = std::make_shared<Impl::Entry>();
  entry->type = type;
  JobRecord& job = entry->record;
  job.type = type->name;
  job.parameters = std::move(request.parameters);
  job.idempotency_key = std::move(request.idempotency_key);
  job.max_retries =
      type->max_retries < 0 ? s.deps.max_retries : static_cast<uint32_t>(type->max_retries);
  job.node_id = s.deps.node_id;
  job.created_millis = job.updated_millis = s.deps.clock->WallMillis();
  {
    const std::lock_guard lock(s.mutex);
    if (s.open.size() >= (request.account.empty() ? kMaxOpenJobs : kMaxOpenJobsForAccounts)) {
      return Status(ErrorCode::kUnavailable, "too many jobs are waiting; retry");
    }
    // A clean-up waits for the transactions of everybody, which is not the fault of its account.
    const bool crowded = s.open.size() >= kFewOpenJobs;
    size_t of_account = 0;
    for (const auto& [order, other] : s.open) {
      const bool is_own = !request.account.empty() && other->account == request.account;
      of_account += is_own && (crowded || !other->polls) ? 1 : 0;
      if (job.idempotency_key.empty() || other->record.idempotency_key != job.idempotency_key) {
        continue;
      }
      // That job has finished; only its record is not written yet.
      if (IsFinished(other->record.status)) continue;
      return Status(ErrorCode::kIdempotentConflict,
                    fmt::format("Job with idempotency key '{}' is already running or queued",
                                job.idempotency_key));
    }
    if (of_account >= kMaxOpenJobsOfAccount) {
      return Status(ErrorCode::kTooMany,
                    fmt::format("{} jobs of this account are waiting; retry", of_account));
    }
    entry->account = std::move(request.account);
    entry->failure = std::move(request.failure);
    job.id = s.NextId(type->prefix);
    s.open.emplace(JobBook::OrderOf(job.id), entry);
  }
  JobBook::AddOpen(job, &change->batch);
  return JobTicket(this, job.id);
}

Result<std::string> Jobs::Submit(JobRequest request) {
  catalog::MetaChange change;
  KDB_ASSIGN_OR_RETURN(const JobTicket ticket, AddTo(&change, std::move(request)));
  KDB_RETURN_IF_ERROR(impl_->deps.executor->Execute(std::move(change)));
  return ticket.id();
}

Result<std::optional<JobRecord>> Jobs::Wait(std::string_view id, const StopToken& stop) {
  const std::string order = JobBook::OrderOf(id);
  {
    std::unique_lock lock(impl_->mutex);
    while (impl_->open.contains(order)) {
      if (!stop.Check().ok()) return std::optional<JobRecord>();
      impl_->ended.wait_for(lock, kStopCheckInterval);
    }
  }
  KDB_ASSIGN_OR_RETURN(JobRecord job, impl_->book.FindFinished(id));
  return std::optional(std::move(job));
}

Result<std::unique_ptr<FileLease>> Jobs::WaitForFiles(const StopToken& stop) {
  Impl& s = *impl_;
  std::unique_lock lock(s.mutex);
  Status stopped;
  ++s.statements_waiting;
  while (s.files_taken && (stopped = stop.Check()).ok()) s.ended.wait_for(lock, kStopCheckInterval);
  --s.statements_waiting;
  KDB_RETURN_IF_ERROR(stopped);
  std::unique_ptr<FileLease> lease = std::make_unique<Impl::Lease>(&s, true, nullptr);
  s.files_taken = true;
  return lease;
}

Status Jobs::Kill(std::string_view id) {
  Impl& s = *impl_;
  const std::lock_guard change(s.changing);
  const std::string order = JobBook::OrderOf(id);
  Impl::EntryPtr entry;
  JobRecord job;
  {
    const std::lock_guard lock(s.mutex);
    const auto found = s.open.find(order);
    if (found != s.open.end() && found->second->record.id == id &&
        found->second->state != Impl::Entry::State::kReserved) {
      entry = found->second;
      job = entry->record;
    }
  }
  if (entry == nullptr || entry->killed) {
    Result<JobRecord> finished = s.book.FindFinished(id);
    if (finished.code() == ErrorCode::kNotFound) {
      return NotFound(fmt::format("Job {} not found", id));
    }
    KDB_RETURN_IF_ERROR(finished.status());
    job = finished.Take();
  }
  if (IsFinished(job.status)) {
    return InvalidOperation(fmt::format("Cannot cancel job in status {}", StatusTitle(job.status)));
  }
  if (entry->refuses_kill) return TooLateToKill();
  if (const JobType* const type = s.FindType(job.type); type != nullptr && type->before_kill)
    KDB_RETURN_IF_ERROR(type->before_kill(job));
  job.status = JobStatus::kCancelled;
  job.message = "Cancelled by user";
  job.updated_millis = job.finished_millis = s.deps.clock->WallMillis();
  KDB_RETURN_IF_ERROR(s.book.Finish(job, {}));
  const std::lock_guard lock(s.mutex);
  entry->killed = true;
  entry->stopped = true;
  // The key of a running job stays taken until the job has ended.
  if (entry->state == Impl::Entry::State::kWaiting) s.open.erase(order);
  s.ended.notify_all();
  return {};
}

// A job's last record is committed a moment before the job gives up its key and its place. It shows
// as finished only afterwards, so that whoever sees its end can start the same job again.
Status Jobs::ForEach(const std::function<bool(const JobRecord&)>& visit) const {
  std::map<std::string, JobRecord> open;
  {
    const std::lock_guard lock(impl_->mutex);
    for (const auto& [order, entry] : impl_->open) {
      // A job that was killed and still runs is among the finished ones.
      if (entry->state != Impl::Entry::State::kReserved && !entry->killed) {
        open.emplace(order, entry->record);
      }
    }
  }
  bool more = true;
  KDB_RETURN_IF_ERROR(impl_->book.ForEachFinished([&](const JobRecord& job) {
    return open.contains(JobBook::OrderOf(job.id)) || (more = visit(job));
  }));
  for (auto job = open.begin(); more && job != open.end(); ++job) more = visit(job->second);
  return {};
}

std::string Jobs::FindOpen(const std::function<bool(const JobRecord&)>& matches) const {
  const std::lock_guard lock(impl_->mutex);
  for (const auto& [order, entry] : impl_->open) {
    const JobRecord& job = entry->record;
    if (!entry->killed && !IsFinished(job.status) && matches(job)) return job.id;
  }
  return {};
}

size_t Jobs::memory_bytes() const {
  const std::lock_guard lock(impl_->mutex);
  size_t bytes = 0;
  for (const auto& [order, entry] : impl_->open) {
    const JobRecord& job = entry->record;
    bytes += sizeof *entry + order.size() + job.parameters.size() + job.idempotency_key.size() +
             job.progress.size() + job.message.size() + job.trace.size();
  }
  return bytes;
}

Result<JobCounts> Jobs::Count() const {
  JobCounts counts;
  KDB_RETURN_IF_ERROR(impl_->book.CountFinished(&counts));
  const std::lock_guard lock(impl_->mutex);
  for (const auto& [order, entry] : impl_->open) {
    if (entry->state == Impl::Entry::State::kReserved || entry->stopped) continue;
    ++counts.total;
    ++(entry->record.status == JobStatus::kRunning ? counts.running : counts.queued);
  }
  return counts;
}

void Jobs::OnTimer() {
  const std::lock_guard lock(impl_->mutex);
  impl_->Dispatch();
}

}  // namespace kalamdb::jobs
