// The jobs that flush and compact tables: those that somebody asks for, and the recurring one,
// which flushes by policy, merges segments where there are many, and deletes files that are out of
// use.
#pragma once

#include <functional>
#include <string>

#include "catalog/table.h"
#include "cold/compactor.h"
#include "cold/file_collector.h"
#include "cold/flusher.h"
#include "jobs/job.h"
#include "jobs/jobs.h"

namespace kalamdb::cold {

// Only one job works on segments at a time: two flushes of a table would write the same rows, and
// each takes memory.
class FlushJobs {
 public:
  // Parts of a table with more segments than `max_segments` are compacted after a flush; 0: none
  // is.
  FlushJobs(const FlushDeps& deps, size_t max_segments)
      : deps_(deps),
        max_segments_(max_segments),
        flusher_(deps),
        compactor_(deps),
        collector_(deps.store, deps.storages, deps.executor, deps.clock) {}

  // A job that flushes all rows of `table` that are not in segments yet. While such a job is open,
  // another one is refused.
  static jobs::JobRequest FlushOf(const catalog::TableInfo& table);
  // A job that compacts all segments of `table`.
  static jobs::JobRequest CompactionOf(const catalog::TableInfo& table);
  [[nodiscard]] const Flusher& flusher() const { return flusher_; }

  // Registers the types of jobs; they use this object, which outlives them.
  void Register(jobs::Jobs* jobs, catalog::Catalog* catalog);
  // Rows of a table with a flush policy will be due at that time, Unix ms. Any thread, after
  // Register.
  void DueBy(int64_t unix_millis) { recurring_->DueBy(unix_millis); }

  // Has all manifests written again soon. The caller holds the lease on files.
  Status RenewManifests(const StopToken& stop);

 private:
  using Work = std::function<Result<std::string>(const catalog::TablePtr& table)>;
  // Does `work` on the table that the job names.
  Result<jobs::JobOutcome> Run(catalog::Catalog* catalog, jobs::JobContext* context,
                               const Work& work);
  Result<std::string> Flush(const catalog::TablePtr& table, jobs::JobContext* context);
  Result<std::string> Compact(const catalog::TablePtr& table, const StopToken& stop);
  Result<jobs::RecurringOutcome> RunDue(catalog::Catalog* catalog, jobs::JobContext* context);
  // The next run comes after this time at the latest.
  void DueIn(int64_t millis, jobs::RecurringOutcome* outcome) const;
  // The same, and the run reports `failure` unless it has had an earlier one.
  void RetryIn(int64_t millis, const Status& failure, jobs::RecurringOutcome* outcome) const;
  // Writes the stale manifests of all tables, unless that has failed a while ago.
  void WriteDueManifests(jobs::JobContext* context, jobs::RecurringOutcome* outcome);
  Status FlushDue(const catalog::TablePtr& table, jobs::JobContext* context, Flushed* all,
                  int64_t* next_due_millis);
  // Reclaims the space that the flushed rows took in the store, and merges segments where there are
  // many.
  Status AfterFlush(const catalog::TablePtr& table, const Flushed& flushed,
                    jobs::JobContext* context);

  const FlushDeps deps_;
  const size_t max_segments_;
  // The jobs::FileLease guards these three.
  Flusher flusher_;
  Compactor compactor_;
  FileCollector collector_;
  TableId last_due_ = 0;  // where the recurring work resumes after it has yielded
  int64_t manifest_pause_millis_ = 0;
  int64_t manifests_paused_until_ = 0;  // monotonic, in milliseconds
  jobs::RecurringWork* recurring_ = nullptr;
};

}  // namespace kalamdb::cold
