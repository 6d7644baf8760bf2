// The right to change or copy the files of tables. Flushes, compactions, backups, exports and the
// removal of files need it, and the scheduler gives it to one of them at a time.
#pragma once

namespace kalamdb::jobs {

// Each run of a job has one. It is released when the run ends.
class FileLease {
 public:
  virtual ~FileLease() = default;
  // Does not block. On false, return the outcome AwaitFiles(): the job then waits without a thread,
  // and its next run begins with the lease.
  [[nodiscard]] virtual bool TryTake() = 0;
  virtual void Release() = 0;
  // Whether others wait, so that long work in many steps can give way.
  [[nodiscard]] virtual bool wanted() const = 0;
};

}  // namespace kalamdb::jobs
