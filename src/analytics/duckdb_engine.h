// The analytical engine: DuckDB, loaded on first use and released when idle.
//
// SQL for it is written from our syntax tree after every table, function and operator in it was
// looked up in our own tables; nothing of the client's text is passed through. Tables appear to it
// as a table function over hot rows (owner added there, as everywhere), into which the part of
// WHERE that concerns one table alone is pushed and evaluated by our own expressions.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "query/analytics.h"

namespace kalamdb::analytics {

class DuckDbRunner;

struct AnalyticsOptions {
  std::string library_path;  // empty: libduckdb.so beside the executable, then the system's
  size_t memory_limit_bytes = 128 << 20;
  size_t beside_limit_bytes = 16 << 20;  // what DuckDB takes without counting it
  std::string temp_directory;            // each database spills to its spill-<number>; empty: none
  int threads = 2;
  int64_t idle_seconds = 20;  // unload after this long without a query
  // Returns the bytes that the rest of the process holds for temporary work; thread-safe, may be
  // empty. Any other growth of the process while queries run is attributed to the queries.
  std::function<uint64_t()> memory_elsewhere;
  std::vector<std::string> directories;  // where DuckDB may read and write files
};

class DuckDbEngine final : public query::AnalyticalEngine {
 public:
  DuckDbEngine(const query::Sources& sources, AnalyticsOptions options);
  ~DuckDbEngine() override;

  Result<query::SelectPlanPtr> Plan(const sql::Select& select, const query::Sources& sources,
                                    const query::PlanOptions& options) override;
  int64_t ReleaseIfIdle(int64_t monotonic_micros) override;
  [[nodiscard]] size_t memory_bytes() const override;
  [[nodiscard]] bool loaded() const;
  [[nodiscard]] DuckDbRunner& runner() { return *runner_; }

 private:
  const std::unique_ptr<DuckDbRunner> runner_;
};

}  // namespace kalamdb::analytics
