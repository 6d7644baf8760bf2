// The inside of Jobs: which job runs when, and what is written down about it. Internal to this
// room.
//
// Two locks. `changing` is held over each change of a job's record and its commit, so that KILL JOB
// and the end of a run do not overwrite each other. `mutex` guards what is in memory and is never
// held while anything blocks; it is the inner one. JobType::before_kill may take the catalog's lock
// under `changing`.
#pragma once

#include <algorithm>
#include <atomic>
#include <condition_variable>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

#include "jobs/jobs.h"

namespace kalamdb::jobs {

struct Jobs::Impl {
  struct Recurring;

  // A job that is not finished, or a run of recurring work.
  struct Entry {
    enum class State : uint8_t {
      kReserved,  // its commit is not known yet
      kWaiting,
      kRunning
    };
    JobRecord record;                // under `mutex`
    const JobType* type = nullptr;   // null: this build has no such type
    Recurring* recurring = nullptr;  // null: a job
    State state = State::kReserved;
    std::string account;               // JobRequest::account; not known after a restart
    std::shared_ptr<Status> failure;   // JobRequest::failure
    int64_t due_micros = 0;            // by the monotonic clock
    bool killed = false;               // set under both locks
    bool refuses_kill = false;         // JobContext::refuse_kill; under `changing`
    std::atomic<bool> stopped{false};  // asked to end
    bool polls = false;  // its last run ended in JobOutcome::Again with a pause; under `mutex`
    bool needs_files = false;  // the next run begins with the FileLease; under `mutex`
    int turns_given = 0;       // to jobs of other accounts; under `mutex`
  };
  using EntryPtr = std::shared_ptr<Entry>;

  struct Recurring final : RecurringWork {
    Recurring(Impl* j, RecurringType t) : jobs(j), type(std::move(t)) {}
    void DueBy(int64_t unix_millis) override {
      if (unix_millis >= due_millis.load(std::memory_order_relaxed)) return;
      const std::lock_guard lock(jobs->mutex);
      due_millis = std::min(due_millis.load(), unix_millis);
      jobs->Dispatch();
    }
    Impl* const jobs;
    const RecurringType type;
    std::atomic<int64_t> due_millis{0};
    bool running = false;
    bool needs_files = false;  // as in Entry
    JobRecord last;            // the row that it left last; its runs are one at a time
  };

  class Lease final : public FileLease {
   public:
    // `held`: `files_taken` was set for it. `refused`: a failed TryTake sets this flag.
    Lease(Impl* jobs, bool held, bool* refused) : jobs_(jobs), held_(held), refused_(refused) {}
    Lease(const Lease&) = delete;
    ~Lease() override { Release(); }
    bool TryTake() override;
    void Release() override;
    [[nodiscard]] bool wanted() const override;

   private:
    Impl* const jobs_;
    bool held_;
    bool* const refused_;
  };

  explicit Impl(const JobsDeps& d) : deps(d), book(d.store, d.executor) {}

  const JobsDeps deps;
  JobBook book;
  std::list<JobType> types;
  std::list<Recurring> recurring;

  std::mutex changing;
  mutable std::mutex mutex;
  // Under `mutex`.
  std::map<std::string, EntryPtr> open;  // by JobBook::OrderOf
  int64_t last_number = 0;
  uint32_t running = 0;
  uint64_t ended_jobs = 0;  // since the start, without runs of recurring work
  bool started = false;
  bool stopping = false;
  std::condition_variable ended;  // an entry left `open`, or the lease became free
  bool files_taken = false;
  size_t statements_waiting = 0;  // for the lease

  [[nodiscard]] const JobType* FindType(std::string_view name) const;
  std::string NextId(std::string_view prefix);

  // These under `mutex`.
  [[nodiscard]] bool FilesAreFree() const { return !files_taken && statements_waiting == 0; }
  void Dispatch() noexcept;
  int64_t BeginWhatIsDue();
  // The job of an ordinary account that runs in the turn of `oldest`; null: none.
  EntryPtr NextOfAccounts(const EntryPtr& oldest,
                          const std::function<bool(const Entry&)>& may_begin) const;
  void Begin(Recurring* work);
  void Launch(const EntryPtr& entry);
  void Pause(Entry* entry, int64_t millis) const;
  // Every run ends in one of these, which give its place to the next. `pause_millis`: when the job
  // runs again; none: never.
  void EndRun(const EntryPtr& entry, std::optional<int64_t> pause_millis) noexcept;
  void CountEndedJob() noexcept;
  void EndRecurringRun(const EntryPtr& entry, int64_t next_due_millis) noexcept;

  // These on worker threads.
  void Run(const EntryPtr& entry, bool has_files);
  int64_t PauseToPoll(Entry* entry, int64_t wanted_millis);
  void RunJob(const EntryPtr& entry, bool has_files);
  JobRecord Work(Entry* entry, Lease* files, int64_t* pause_millis);
  void RecordOutcome(const EntryPtr& entry, JobRecord record, int64_t pause_millis);
  void RunRecurring(const EntryPtr& entry, bool has_files);

  void Committed(const std::string& id);
};

}  // namespace kalamdb::jobs
