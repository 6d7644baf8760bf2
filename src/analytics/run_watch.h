// Interrupts a DuckDB run when its token says so, or when the runs take too much of the process's
// memory or of the disk. DuckDB calls none of our code while it computes, so another thread must
// check. Internal to the analytical engine.
#pragma once

#include <atomic>
#include <condition_variable>
#include <functional>
#include <list>
#include <mutex>
#include <string>
#include <thread>

#include "base/stop_token.h"
#include "libduckdb/duckdb_library.h"

namespace kalamdb::analytics {

// One thread watches all runs. It ends shortly after the last run.
class RunWatch {
 public:
  // Runs spill to directories of `temp_directory` whose names begin with this.
  static constexpr std::string_view kSpillPrefix = "spill-";
  explicit RunWatch(std::string temp_directory) : temp_directory_(std::move(temp_directory)) {}
  // Nothing is watched any more.
  ~RunWatch();
  RunWatch(const RunWatch&) = delete;
  RunWatch& operator=(const RunWatch&) = delete;

  // Call it before the first run. `memory`, which may be null, is the bounded part of the runs'
  // memory; `limit` applies to all of it. `elsewhere`, which may be empty, returns the bytes that
  // other temporary work of the process holds.
  void LimitMemory(const DuckDbMemory* memory, size_t limit, std::function<uint64_t()> elsewhere);

  // One watched run, for as long as this lives; the connection and the token, which may be null,
  // outlive it. Only a query is ended for lack of disk space.
  class Run {
   public:
    Run(RunWatch* watch, const DuckDbApi& api, duckdb_connection connection, const StopToken* token,
        bool is_query);
    ~Run();
    Run(const Run&) = delete;
    Run& operator=(const Run&) = delete;
    // kUnavailable when the system gives no thread.
    [[nodiscard]] Status status() const;
    // Whether it was interrupted because the runs took too much memory, or too much of the disk.
    [[nodiscard]] bool exceeded_memory() const {
      return over_memory_limit_.load(std::memory_order_relaxed);
    }
    [[nodiscard]] bool filled_disk() const { return filled_disk_.load(std::memory_order_relaxed); }
    // Set when it is interrupted, for whatever reason.
    [[nodiscard]] const std::atomic<bool>* interrupted() const { return &interrupted_; }

   private:
    friend class RunWatch;
    RunWatch* watch_;
    const DuckDbApi& api_;
    duckdb_connection connection_;
    const StopToken* token_;
    const bool is_query_;
    bool watched_ = false;
    std::atomic<bool> over_memory_limit_{false}, filled_disk_{false}, interrupted_{false};
    std::list<Run*>::iterator place_;
  };

 private:
  // The caller holds mutex_. False: the thread could not be started.
  bool EnsureThread();
  void Loop();
  // Marks the oldest run when all take too much together.
  void LookAtMemory();
  // Marks one more query, the oldest first, when spilled data grows although the disk is short.
  void LookAtDisk();
  // The memory of the process, minus what other work is known to hold.
  [[nodiscard]] size_t ReadMemory() const;

  const std::string temp_directory_;  // empty: none
  std::mutex mutex_;
  std::condition_variable changed_;
  std::list<Run*> runs_;  // the oldest first
  const DuckDbMemory* memory_ = nullptr;
  size_t memory_limit_ = SIZE_MAX / 2;
  std::function<uint64_t()> elsewhere_;
  uint64_t spilled_bytes_ = 0;  // at the last look; 0 while the disk has space
  size_t before_runs_ = 0;      // ReadMemory() when the first of them began
  std::thread thread_;
  bool running_ = false;  // the thread has not decided to end
  bool ending_ = false;
};

}  // namespace kalamdb::analytics
