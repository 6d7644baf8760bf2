// An analytical SELECT that is ready to run, and the DuckDB that runs it. Internal to the
// analytical engine.
#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "analytics/duckdb_database.h"
#include "analytics/duckdb_engine.h"
#include "analytics/duckdb_vector.h"
#include "analytics/run_watch.h"
#include "duckdb_sql/limit_parameters.h"
#include "duckdb_sql/statement.h"

namespace kalamdb::analytics {

struct DuckDbEngine::Impl {
  Impl(const query::Sources& sources, AnalyticsOptions options)
      : sources(sources), options(std::move(options)) {}

  // Returns the database for one run, and opens it if necessary. Call Release afterwards.
  // Thread-safe.
  Result<std::shared_ptr<DuckDbDatabase>> Acquire();
  // `broken`: DuckDB refuses to go on with this database; the next run opens a new one.
  void Release(std::shared_ptr<DuckDbDatabase> database, bool broken);

  // Runs `sql`, in which kdb_scan(n) is the n-th of `scans`. `bind` supplies the parameters, and
  // `take` reads the result while it is computed. Without `bind` there are no parameters, and the
  // whole result is in DuckDB's memory at once.
  using Bind = std::function<Status(const DuckDbApi& api, duckdb_prepared_statement statement)>;
  using Take = std::function<Status(const DuckDbApi& api, duckdb_result* result)>;
  Status Run(const std::string& sql, const std::vector<ScanSource>& scans,
             const query::RunContext& context, const Bind& bind, const Take& take);

  // Whether other runs were under way beside one that has just ended. If so, it waits for them to
  // end, for a time that grows with `took`, the duration of that run. Waiting runs go on one at a
  // time. `ended_before` is what runs_ended was before that run. `stop` may be null.
  bool AwaitOthers(uint64_t ended_before, std::chrono::nanoseconds took, const StopToken* stop);

  // DuckDB counts as busy while this lives, however the run ends.
  class Use {
   public:
    Use(Impl* engine, std::shared_ptr<DuckDbDatabase> database)
        : engine_(engine), database_(std::move(database)) {}
    ~Use() { engine_->Release(std::move(database_), broken); }
    Use(const Use&) = delete;
    Use& operator=(const Use&) = delete;
    [[nodiscard]] DuckDbDatabase& database() const { return *database_; }

    bool broken = false;  // as for Release

   private:
    Impl* engine_;
    std::shared_ptr<DuckDbDatabase> database_;
  };

  Status Execute(DuckDbDatabase& database, const std::string& sql,
                 const std::vector<ScanSource>& scans, const query::RunContext& context,
                 const Bind& bind, const Take& take, bool* broken);

  const query::Sources sources;
  const AnalyticsOptions options;
  RunWatch watch;
  std::atomic<uint64_t> runs_ended{0};

  mutable std::mutex mutex;
  std::condition_variable none_active;
  std::unique_ptr<DuckDbLibrary> library;    // stays once it is loaded
  std::shared_ptr<DuckDbDatabase> database;  // null while DuckDB is closed
  int active = 0;                            // runs under way
  bool awake = false;                        // asked for since it was released
  bool used = false;                         // since ReleaseIfIdle last checked
  int64_t idle_since_micros = 0;
  uint64_t databases_opened = 0;
  uint64_t runs_of_database = 0;
  uint64_t repeated_after = 0;  // runs_ended, when AwaitOthers last let a run go on alone
  bool load_tried = false;      // of the library, which may be missing
};

class AnalyticalPlan final : public query::SelectPlan {
 public:
  // `engine` outlives it.
  AnalyticalPlan(DuckDbEngine::Impl* engine, AnalyticalStatement statement,
                 const query::PlanOptions& options);

  Status Run(const query::RunContext& context, query::ResultSink& sink,
             bool* truncated) const override;
  [[nodiscard]] const std::vector<query::ResultColumn>& columns() const override {
    return no_columns_;
  }
  [[nodiscard]] std::vector<query::ResultColumn> ExpectedColumns() const override;
  [[nodiscard]] bool analytical() const override { return true; }
  [[nodiscard]] bool stale() const override;
  void ForEachTable(const TableVisitor& visit) const override;
  [[nodiscard]] size_t memory_bytes() const override;
  Status Explain(query::Explanation* out) const override;

 private:
  Status BindValues(const DuckDbApi& api, duckdb_prepared_statement statement,
                    const query::RunContext& context) const;
  // How one run goes about it. A run that fails before its first row may be repeated another way.
  struct Attempt {
    std::vector<Page> pages;
    OrderedLimit ordered = OrderedLimit::kKeepsFirstRows;
    // DuckDB learns the sizes of the scans. It then sorts both sides of a large join by a range in
    // memory. Otherwise it compares all pairs, and keeps only one side.
    bool tells_rows = false;
    // Our scans test their conditions on flushed rows, too. That is slower, but no rejected row can
    // make an expression fail.
    bool scans_filter = false;
  };
  struct Progress {
    uint64_t least_rows = 0;      // see ShortScans
    bool too_short = false;       // the result had fewer, so the sink has got nothing
    bool began = false;           // the sink has got something
    bool filtered_files = false;  // DuckDB has tested the condition of a scan on its files
  };
  Status RunOnce(const Attempt& attempt, const query::RunContext& context, query::ResultSink& sink,
                 Progress* progress, bool* truncated) const;
  Status Emit(const DuckDbApi& api, duckdb_result* result, query::ResultSink& sink,
              Progress* progress, bool* truncated) const;

  DuckDbEngine::Impl* engine_;
  AnalyticalStatement statement_;
  uint64_t row_limit_;  // 0: none
  ElementForm element_form_;
  std::vector<query::ResultColumn> no_columns_;  // types are known only to DuckDB
};

}  // namespace kalamdb::analytics
