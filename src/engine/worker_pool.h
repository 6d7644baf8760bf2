// Threads on which jobs may block, shared fairly between the accounts that the jobs belong to.
//
// Jobs of one account run in the order they came, at most `share` at a time; accounts take turns.
// So an account can delay itself only, however much it sends.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/logging.h"

namespace kalamdb::engine {

struct PoolOptions {
  const char* name = "worker";  // of its threads, at most 15 bytes
  int max_threads = 1;          // paused jobs have threads of their own, up to as many again
  int share = 1 << 20;          // jobs of one account that run at a time
  size_t max_queued = 4096;
  size_t max_queued_of_account = 4096;
  // Of the memory that waiting jobs hold. A job that finds nothing waiting is taken in any case.
  size_t max_queued_bytes = 64 << 20;
  size_t max_queued_bytes_of_account = 16 << 20;
  // Of its threads, on top of the process's own. A thread cannot take it back, so a pool has one.
  int niceness = 0;
  Logger* log = nullptr;  // told of exceptions that a job let out; may be null
};

struct Job {
  std::string account;  // whose share it takes
  std::function<void()> run;
  size_t bytes = 0;       // of memory that it holds while it waits
  std::string_view what;  // for RunningJob; lives as long as `run`
};

struct RunningJob {
  std::string account, what;
  int64_t seconds = 0;  // since it began
};

// Threads are made when needed and end after some idle seconds, so that an idle server has none.
class WorkerPool {
 public:
  explicit WorkerPool(const PoolOptions& options);
  ~WorkerPool();
  WorkerPool(const WorkerPool&) = delete;
  WorkerPool& operator=(const WorkerPool&) = delete;

  // Finishes the jobs that run, drops those that wait (whoever waits for their answer is gone when
  // the server ends), and joins. Safe to call again; the object may still be asked.
  void Stop();

  enum class Admission : uint8_t {
    kTaken,
    kAccountFull,  // this account has too much waiting; others are not concerned
    kFull          // the queue is full, the pool is stopping, or the system gives no thread
  };
  Admission Submit(Job job);
  // Submits `run` for `account`; whether it was taken.
  [[nodiscard]] bool TryRun(std::string account, std::function<void()> run);
  // After Submit said kFull: calls `f` once when the queue has room, from a worker's thread or
  // right here. False when no worker is left that would call. Whoever asks does so once at a time,
  // and `f` neither blocks nor throws.
  [[nodiscard]] bool WhenRoom(std::function<void()> f);

  // While it lives, the job of this thread waits for something outside the machine's processors,
  // and the next job of its account may begin. Afterwards the job goes on at once, beyond the share
  // if need be: it may hold what others wait for. No effect outside a job, and when already
  // `allowance` jobs of the account are paused.
  class Pause {
   public:
    explicit Pause(int allowance);
    ~Pause();
    Pause(const Pause&) = delete;
    Pause& operator=(const Pause&) = delete;
    [[nodiscard]] bool paused() const { return paused_; }

   private:
    bool paused_ = false;
  };
  // Between two parts of a job that hold nothing: waits while its account is beyond its share. It
  // comes before jobs that have not begun.
  static void AwaitShare();

  [[nodiscard]] int threads() const;
  [[nodiscard]] std::vector<RunningJob> Running() const;

 private:
  struct Impl;
  std::shared_ptr<Impl> impl_;
};

}  // namespace kalamdb::engine
