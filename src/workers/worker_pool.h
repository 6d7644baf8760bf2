// Threads on which jobs may block, shared fairly between the accounts that the jobs belong to.
//
// Jobs of one account run in the order they came, at most `share` at a time; accounts take turns.
// So an account can delay only itself, however much it sends.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/logging.h"

namespace kalamdb::workers {

struct PoolOptions {
  const char* name = "worker";  // of its threads, at most 15 bytes
  int max_threads = 1;          // paused jobs have further threads, as do those in TakeTurns
  int share = 1 << 20;          // jobs of one account that run at a time
  size_t max_queued = 4096;
  size_t max_queued_of_account = 4096;
  // The same once three quarters of the queue are full, so that it takes many accounts to fill it.
  size_t max_queued_of_account_when_busy = 4096;
  // Limits on the memory that waiting jobs hold. A job is always accepted if no other is waiting.
  size_t max_queued_bytes = 64 << 20;
  size_t max_queued_bytes_of_account = 16 << 20;
  // The same for the last quarter of the memory, so that it takes many accounts to fill it.
  size_t max_queued_bytes_of_account_when_busy = 128 << 10;
  // Added to the niceness of the process. A thread cannot lower it again, so it is fixed per pool.
  int niceness = 0;
  // A job keeps its place this long before TakeTurns gives it away.
  std::chrono::milliseconds turn{20};
  bool waits_for_log = true;  // false: see Logger::NeverBlockThisThread
  Logger* log = nullptr;      // logs exceptions that escape from a job; may be null
};

struct Job {
  std::string account;  // whose share it takes
  std::function<void()> run;
  size_t bytes = 0;       // of memory that it holds while it waits
  std::string_view what;  // for RunningJob; lives as long as `run`
};

struct RunningJob {
  std::string account, what;
  int64_t seconds = 0;    // since it began
  std::string pool = {};  // its name
};

// Threads are made when needed and end after some idle seconds, so that an idle server has none.
class WorkerPool {
 public:
  explicit WorkerPool(const PoolOptions& options);
  ~WorkerPool();
  WorkerPool(const WorkerPool&) = delete;
  WorkerPool& operator=(const WorkerPool&) = delete;

  // Finishes running jobs, drops waiting ones (their clients are gone when the server ends), and
  // waits until the threads have ended. Safe to call again; the other methods may still be called.
  void Stop();

  enum class Admission : uint8_t {
    kTaken,
    kAccountFull,  // this account has too much waiting; others are not concerned
    kFull          // the queue is full, the pool is stopping, or the system gives no thread
  };
  Admission Submit(Job job);
  // Submits `run` for `account`; whether it was taken.
  [[nodiscard]] bool TryRun(std::string account, std::function<void()> run);
  // For use after a refusal: calls `f` once when the queue has more room, on a worker or on this
  // thread. False: no worker is left to call it. Each caller may have one `f` pending, and `f` must
  // neither block nor throw.
  [[nodiscard]] bool WhenRoom(std::function<void()> f);

  // While a Pause lives, the job of this thread waits without using a processor, and the next job
  // of its account may begin. Afterwards the job continues at once, even beyond the share, because
  // it may hold something that others wait for. No effect outside a job, or when `allowance` jobs
  // of the account are already paused.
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
  // Waits while the job's account exceeds its share. Call it only where the job holds nothing. The
  // job then continues before jobs that have not begun.
  static void AwaitShare();
  // Where other accounts wait because every thread is taken, gives this job's place to them and
  // waits for its account's next turn. Call it only where the job holds no lock. False: they go on
  // waiting, because no thread is left to replace this one.
  [[nodiscard]] static bool TakeTurns();

  [[nodiscard]] int threads() const;
  [[nodiscard]] std::vector<RunningJob> Running() const;

 private:
  struct Impl;
  std::shared_ptr<Impl> impl_;
};

}  // namespace kalamdb::workers
