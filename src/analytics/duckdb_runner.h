// Runs SQL on DuckDB: it loads the library for the first run, shares one database between runs, and
// closes it when idle. Internal to the analytical engine.
#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <utility>

#include "analytics/duckdb_database.h"
#include "analytics/duckdb_engine.h"
#include "analytics/run_inputs.h"
#include "analytics/run_watch.h"

namespace kalamdb::analytics {

// Thread-safe.
class DuckDbRunner {
 public:
  DuckDbRunner(const query::Sources& sources, AnalyticsOptions options)
      : sources_(sources), options_(std::move(options)) {}
  [[nodiscard]] const query::Sources& sources() const { return sources_; }
  [[nodiscard]] size_t memory_limit_bytes() const { return options_.memory_limit_bytes; }

  // `bind` supplies the parameters of a query, and `take` reads the result while it is computed.
  // Reading or writing a segment has no `bind`, and its whole result is in DuckDB's memory at once.
  using Bind = std::function<Status(const DuckDbApi& api, duckdb_prepared_statement statement)>;
  using Take = std::function<Status(const DuckDbApi& api, duckdb_result* result)>;
  Status Run(const std::string& sql, const RunInputs& inputs, const query::RunContext& context,
             const Bind& bind, const Take& take);

  [[nodiscard]] uint64_t runs_ended() const { return runs_ended_; }
  // Whether other runs were under way beside one that has just ended. If so, it waits for them to
  // end, for a time that grows with `took`, the duration of that run. Waiting runs go on one at a
  // time. `ended_before` is what runs_ended() was before that run. `stop` may be null.
  bool AwaitOthers(uint64_t ended_before, std::chrono::nanoseconds took, const StopToken* stop);

  // DuckDbEngine describes these three.
  int64_t ReleaseIfIdle(int64_t monotonic_micros);
  [[nodiscard]] size_t memory_bytes() const;
  [[nodiscard]] bool loaded() const;

 private:
  // Returns the database for one run, and opens it if necessary. Call Release afterwards.
  Result<std::shared_ptr<DuckDbDatabase>> Acquire();
  // `broken`: DuckDB refuses to go on with this database; the next run opens a new one.
  void Release(std::shared_ptr<DuckDbDatabase> released, bool broken);

  // DuckDB counts as busy while this lives, however the run ends.
  class Use {
   public:
    Use(DuckDbRunner* runner, std::shared_ptr<DuckDbDatabase> database)
        : runner_(runner), database_(std::move(database)) {}
    ~Use() { runner_->Release(std::move(database_), broken); }
    Use(const Use&) = delete;
    Use& operator=(const Use&) = delete;
    [[nodiscard]] DuckDbDatabase& database() const { return *database_; }

    bool broken = false;  // as for Release

   private:
    DuckDbRunner* runner_;
    std::shared_ptr<DuckDbDatabase> database_;
  };

  Status Execute(DuckDbDatabase& of, const std::string& sql, const RunInputs& inputs,
                 const query::RunContext& context, const Bind& bind, const Take& take,
                 bool* broken);

  const query::Sources sources_;
  const AnalyticsOptions options_;
  RunWatch watch_{options_.temp_directory};
  std::atomic<uint64_t> runs_ended_{0};

  mutable std::mutex mutex_;  // guards all below
  std::condition_variable none_active_;
  std::unique_ptr<DuckDbLibrary> library_;    // stays once it is loaded
  std::shared_ptr<DuckDbDatabase> database_;  // null while DuckDB is closed
  int active_ = 0;                            // runs under way
  bool awake_ = false;                        // asked for since it was released
  bool used_ = false;                         // since ReleaseIfIdle last checked
  int64_t idle_since_micros_ = 0;
  uint64_t databases_opened_ = 0;
  uint64_t runs_of_database_ = 0;
  uint64_t repeated_after_ = 0;  // runs_ended_, when AwaitOthers last let a run go on alone
  bool load_tried_ = false;      // of the library, which may be missing
};

}  // namespace kalamdb::analytics
