// Ends DuckDB's runs when their token says so, or when the process takes more memory for them than
// it may: while DuckDB computes it asks nothing of ours, so that somebody else has to look and to
// interrupt it. Internal to the analytical engine.
#pragma once

#include <atomic>
#include <condition_variable>
#include <functional>
#include <list>
#include <mutex>
#include <thread>

#include "analytics/duckdb_library.h"
#include "base/stop_token.h"

namespace kalamdb::analytics {

// One thread for all runs; it exists while there are some, and a moment longer.
class RunWatch {
 public:
  RunWatch() = default;
  // Nothing is watched any more.
  ~RunWatch();
  RunWatch(const RunWatch&) = delete;
  RunWatch& operator=(const RunWatch&) = delete;

  // Before the first run. `memory`, which may be null, is the bounded part of what the runs take;
  // `limit` holds for all of it. `elsewhere`, which may be empty, tells the bytes
  // of the process that come and go and are not theirs.
  void LimitMemory(const DuckDbMemory* memory, size_t limit, std::function<uint64_t()> elsewhere);

  // One watched run, for as long as this lives; the connection and the token, which may be null,
  // outlive it.
  class Run {
   public:
    Run(RunWatch* watch, const DuckDbApi& api, duckdb_connection connection,
        const StopToken* token);
    ~Run();
    Run(const Run&) = delete;
    Run& operator=(const Run&) = delete;
    // kUnavailable when the system gives no thread.
    [[nodiscard]] Status status() const;
    // Whether it was interrupted because the runs took too much memory.
    [[nodiscard]] bool took_too_much() const {
      return took_too_much_.load(std::memory_order_relaxed);
    }
    // Set when it is interrupted, for whatever reason.
    [[nodiscard]] const std::atomic<bool>* interrupted() const { return &interrupted_; }

   private:
    friend class RunWatch;
    RunWatch* watch_;
    const DuckDbApi& api_;
    duckdb_connection connection_;
    const StopToken* token_;
    bool watched_ = false;
    std::atomic<bool> took_too_much_{false}, interrupted_{false};
    std::list<Run*>::iterator place_;
  };

 private:
  // With mutex_ held. False: no thread to be had.
  bool EnsureThread();
  void Loop();
  // Marks the oldest run when all take too much together.
  void LookAtMemory();
  // The process's memory without what is known to be of others.
  [[nodiscard]] size_t ReadMemory() const;

  std::mutex mutex_;
  std::condition_variable changed_;
  std::list<Run*> runs_;  // the oldest first
  const DuckDbMemory* memory_ = nullptr;
  size_t memory_limit_ = SIZE_MAX / 2;
  std::function<uint64_t()> elsewhere_;
  size_t before_runs_ = 0;  // ReadMemory() when the first of them began
  std::thread thread_;
  bool running_ = false;  // the thread has not decided to end
  bool ending_ = false;
};

}  // namespace kalamdb::analytics
