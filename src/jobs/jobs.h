// Work in the background that survives restarts and can be seen and stopped: the scheduler.
//
// It has no thread and sleeps until the next job is due: one timer, set to the earliest time. Jobs
// run on worker threads that the caller provides, `max_concurrent` at a time.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/clock.h"
#include "base/logging.h"
#include "jobs/job.h"
#include "jobs/job_book.h"

namespace kalamdb::jobs {

// The limits for open jobs; more are refused.
inline constexpr size_t kMaxOpenJobs = 10'000;
inline constexpr size_t kMaxOpenJobsForAccounts = 9000;  // the rest is kept for administrators
inline constexpr size_t kMaxOpenJobsOfAccount = 100;
// While fewer are open, jobs that only wait for something do not count for their account.
inline constexpr size_t kFewOpenJobs = 2000;
// An account's further jobs wait.
inline constexpr size_t kMaxRunningJobsOfAccount = 2;

// Not owned; all outlive the jobs.
struct JobsDeps {
  storage::HotStore* store = nullptr;
  shard::CommandExecutor* executor = nullptr;
  const Clock* clock = nullptr;
  Logger* log = nullptr;
  // Runs `f` on a thread that may block; false when it will not. `what` names the work and stays
  // valid.
  std::function<bool(std::string_view what, std::function<void()> f)> run_on_worker;
  // Requests one call of Jobs::OnTimer after `micros`, and replaces the earlier request. A negative
  // value cancels it. Must not call back at once.
  std::function<void(int64_t micros)> set_timer;
  ReclaimOnReplicas reclaim_on_replicas;
  ReclaimLater reclaim_later;
  uint32_t max_concurrent = 10;
  uint32_t max_retries = 3;
  uint64_t retry_backoff_ms = 100;  // doubles with each retry, up to 10 minutes
  int64_t node_id = 1;
};

struct JobRequest {
  std::string_view type;          // name of a registered type
  std::string parameters = "{}";  // JSON object
  // While a job with this key is open, another one is refused. Empty: none.
  std::string idempotency_key;
  // The account whose limits of open and running jobs apply; empty: none.
  std::string account;
  // Gets the error if the job fails in this process. Read it after Jobs::Wait. May be null.
  std::shared_ptr<Status> failure = nullptr;
};

class Jobs;

// A job that is part of a commit which may still fail. When the ticket ends, the scheduler looks
// whether the job was committed, and begins it or forgets it. Keep it until the commit is done.
class JobTicket {
 public:
  JobTicket(JobTicket&& other) noexcept : jobs_(other.jobs_), id_(std::move(other.id_)) {
    other.jobs_ = nullptr;
  }
  JobTicket& operator=(JobTicket&&) = delete;
  ~JobTicket();
  [[nodiscard]] const std::string& id() const { return id_; }
  // Deletes the job with `change`: if that is committed before the ticket ends, the job never runs.
  // So a job can stand by to finish a statement that is interrupted.
  void Withdraw(catalog::MetaChange* change) const { JobBook::RemoveOpen(id_, &change->batch); }

 private:
  friend class Jobs;
  JobTicket(Jobs* jobs, std::string id) : jobs_(jobs), id_(std::move(id)) {}
  Jobs* jobs_;
  std::string id_;
};

// A handle to recurring work, for the code that gives it something to do. Thread-safe.
class RecurringWork {
 public:
  virtual ~RecurringWork() = default;
  // Reports that work is due at this time (Unix ms), which may be past. A time after the known due
  // time has no effect and costs one load. Any thread, the commit thread too.
  virtual void DueBy(int64_t unix_millis) = 0;
};

class Jobs {
 public:
  // Reads the jobs that an earlier run left open.
  static Result<std::unique_ptr<Jobs>> Open(const JobsDeps& deps);
  ~Jobs();

  // Before Start. The recurring work lives as long as this.
  void Register(JobType type);
  RecurringWork* Register(RecurringType type);
  // Starts running jobs. Interrupted jobs continue, or fail if their type cannot resume. `restored`
  // means that this start restored the database from a copy, so the job that made the copy counts
  // as completed. `rewound_millis`: when the data last went back in time, in whatever way.
  void Start(bool restored = false, int64_t rewound_millis = 0);
  // Starts no more jobs and asks running jobs to end. End the worker threads after this call and
  // before this object is destroyed. Unfinished jobs continue at the next start.
  void Stop();

  // Adds the job to `change`, so that it is part of the same commit as what asks for it.
  // kIdempotentConflict: a job with this key is open.
  Result<JobTicket> AddTo(catalog::MetaChange* change, JobRequest request);
  // Adds a job in a commit of its own, waits for the commit, and returns the job's id.
  Result<std::string> Submit(JobRequest request);
  // The finished record of a job; nothing when `stop` comes first. Blocks.
  Result<std::optional<JobRecord>> Wait(std::string_view id, const StopToken& stop);
  // Cancels a job for good; one that runs is asked to end. kNotFound, or kInvalidOperation when it
  // has finished. Waits for the commit.
  Status Kill(std::string_view id);

  // The lease for a statement, which gets it before the jobs that wait. Blocks until then, or
  // until `stop` says otherwise.
  Result<std::unique_ptr<FileLease>> WaitForFiles(const StopToken& stop);

  // All jobs, finished ones first, each in the order of creation.
  Status ForEach(const std::function<bool(const JobRecord&)>& visit) const;
  // The id of an unfinished job that `matches`, also of one whose ticket is still held; empty:
  // there is none. `matches` must not call this object.
  std::string FindOpen(const std::function<bool(const JobRecord&)>& matches) const;
  [[nodiscard]] Result<JobCounts> Count() const;
  // Of the records of open jobs. What a job takes while it runs is not counted.
  [[nodiscard]] size_t memory_bytes() const;

  // The time that was asked for has come. Does not block.
  void OnTimer();

 private:
  friend class JobTicket;
  struct Impl;
  explicit Jobs(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace kalamdb::jobs
