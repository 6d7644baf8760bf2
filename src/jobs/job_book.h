// The stored records of jobs. Those that are not finished have keys of their own, so that a start
// reads only them. Changes go through the writer.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "jobs/job_record.h"
#include "shard/executor.h"
#include "storage/hot_store.h"
#include "storage/write_batch.h"

namespace kalamdb::jobs {

// The number of rows in system.jobs, by status.
struct JobCounts {
  size_t total = 0, running = 0, queued = 0, failed = 0;
};

// Thread-safe. Functions that change records wait for the commit.
class JobBook {
 public:
  JobBook(storage::HotStore* store, shard::CommandExecutor* executor)
      : store_(store), executor_(executor) {}

  // The digits of the highest id that is stored, as a number; 0 without any.
  [[nodiscard]] Result<int64_t> LastNumber() const;
  static std::string MakeId(std::string_view prefix, int64_t number);
  // Text that orders jobs by their ids' digits. Any text is taken.
  static std::string OrderOf(std::string_view id);

  static void AddOpen(const JobRecord& job, storage::WriteBatch* batch);
  static void RemoveOpen(std::string_view id, storage::WriteBatch* batch);
  Status SaveOpen(const JobRecord& job);
  // Moves the job to the finished ones. `replaces`: id of a finished job that goes; empty: none.
  Status Finish(const JobRecord& job, std::string_view replaces);

  [[nodiscard]] Result<bool> IsOpen(std::string_view id) const;
  // Damaged records are reported to `damaged` and left out.
  Result<std::vector<JobRecord>> ReadOpen(const std::function<void(const Status&)>& damaged) const;
  // kNotFound without a message: no such job has finished.
  [[nodiscard]] Result<JobRecord> FindFinished(std::string_view id) const;
  // In the order in which they were created.
  Status ForEachFinished(const std::function<bool(const JobRecord&)>& visit) const;
  Status CountFinished(JobCounts* counts) const;

  struct Removed {
    size_t jobs = 0;
    int64_t oldest_millis = 0;  // when the oldest that stays finished; 0: none stays
  };
  // Removes jobs that finished before `before_millis`, and the oldest beyond `most`, in small
  // steps.
  Result<Removed> RemoveFinished(int64_t before_millis, size_t most);

 private:
  Status Commit(storage::WriteBatch batch);
  storage::HotStore* store_;
  shard::CommandExecutor* executor_;
};

}  // namespace kalamdb::jobs
