// What a kind of background work tells the scheduler: its names, and the function that does it.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <limits>
#include <string>
#include <string_view>

#include "base/status.h"
#include "base/stop_token.h"
#include "jobs/file_lease.h"
#include "jobs/job_record.h"

namespace kalamdb::storage {
struct ReclaimRequest;
}

namespace kalamdb::jobs {

// Orders the other nodes of a cluster to do the same with their stores. Empty: there are none.
using ReclaimOnReplicas =
    std::function<Status(std::string_view job, const storage::ReclaimRequest&)>;

// Takes a request that has to wait for readers (late_reclaims.h).
using ReclaimLater = std::function<void(const storage::ReclaimRequest&)>;

// What a run of a handler may look at.
struct JobContext {
  std::string id;
  std::string parameters;  // JSON object, as it was asked for
  // Empty in the first run. The next run finds what a run leaves here, also after a restart.
  std::string progress;
  // KILL JOB and the end of the server set the token. The flag says the same, for libraries that
  // take a flag.
  const StopToken& stop;
  std::atomic<bool>& stopped;
  ReclaimOnReplicas reclaim_on_replicas = nullptr;  // for reclaim.h
  FileLease* files = nullptr;
  ReclaimLater reclaim_later = nullptr;  // for reclaim.h; may be empty
  // For a step that cannot be taken back. KILL JOB is refused until this run ends. False: the job
  // was killed already, and must not take the step.
  std::function<bool()> refuse_kill = nullptr;
};

// The result of a run. An error instead fails the job; after a transient one it is tried again,
// with growing pauses.
struct JobOutcome {
  enum class Kind : uint8_t { kCompleted, kSkipped, kAgain } kind = Kind::kCompleted;
  std::string message;
  int64_t pause_millis = 0;

  static JobOutcome Completed(std::string message) {
    return {Kind::kCompleted, std::move(message)};
  }
  // There was nothing to do.
  static JobOutcome Skipped(std::string message) { return {Kind::kSkipped, std::move(message)}; }
  // The job has to wait for something: call its handler again. This is no failure, and may happen
  // as often as it has to.
  static JobOutcome Again(int64_t pause_millis) { return {Kind::kAgain, {}, pause_millis}; }
  // After FileLease::TryTake has failed.
  static JobOutcome AwaitFiles() { return Again(0); }
};

inline Status TooLateToKill() {
  return InvalidOperation("Cannot cancel job: it has begun a step that must be finished");
}

struct JobType {
  std::string_view name;    // system.jobs.job_type
  std::string_view prefix;  // of its ids, two letters
  // On a worker thread; may block. It may be called again after any part of its work was done.
  std::function<Result<JobOutcome>(JobContext&)> run;
  // Takes back what must not stay without the job, or refuses the kill with an error. Jobs::Kill
  // calls it while the job is open and may run, so a failure or a crash leaves the job to do its
  // work. It must not wait for a job. May be empty.
  std::function<Status(const JobRecord&)> before_kill;
  // Whether a job that is open at the end of the server goes on at the next start. Otherwise it
  // fails then, also if it has not begun.
  bool resumes = true;
  // Whether it makes copies of the database. It is called with the FileLease, and in a copy only its
  // own record says that it runs. It does not resume, but one that has not begun survives a restart.
  bool copies_database = false;
  int max_retries = -1;  // -1: jobs.max_retries
};

inline constexpr int64_t kNever = std::numeric_limits<int64_t>::max();

struct RecurringOutcome {
  std::string message;               // what was done; empty: there was nothing to do
  int64_t next_due_millis = kNever;  // Unix
  Status failed;                     // why a part of the work was not done

  // After FileLease::TryTake has failed.
  static RecurringOutcome AwaitFiles() { return {{}, 0, {}}; }
};

// Work that comes back: it does what is due now and says when the next is. It is called at the
// start of the server, when that time has come, and when somebody brings the time forward
// (RecurringWork::DueBy).
//
// A run with a message leaves a row in system.jobs. It takes the place of the one before it,
// when that is of the same day and the same start of the server.
struct RecurringType {
  std::string_view name;                                     // system.jobs.job_type
  std::string_view prefix;                                   // of its ids, two letters
  std::string parameters;                                    // JSON object, for system.jobs
  std::function<Result<RecurringOutcome>(JobContext&)> run;  // as JobType::run
  // An idle server wakes up for it on multiples of this time only, so that several kinds of work
  // share one wake-up.
  int64_t round_millis = 60'000;
  // It is also due whenever so many more jobs have ended; 0: never.
  uint64_t every_jobs = 0;
};

}  // namespace kalamdb::jobs
