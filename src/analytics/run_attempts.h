// When an analytical query that has given no row yet runs again, and in which way.
#pragma once

#include <chrono>
#include <functional>
#include <vector>

#include "duckdb_sql/marks.h"
#include "duckdb_sql/statement.h"

namespace kalamdb::analytics {

// The settings of one run.
struct RunAttempt {
  std::vector<Page> pages;
  OrderedLimit ordered = OrderedLimit::kKeepsFirstRows;
  // DuckDB learns the sizes of the scans. It then sorts both sides of a large join by a range in
  // memory. Otherwise it compares all pairs, and keeps only one side.
  bool tells_rows = false;
  // Our scans test their conditions on flushed rows, too. That is slower, but no rejected row can
  // make an expression fail.
  bool scans_filter = false;
};

// How far one run has come.
struct RunProgress {
  uint64_t least_rows = 0;      // see ShortScans
  bool too_short = false;       // the result had fewer, so the sink has got nothing
  bool began = false;           // the sink has got something
  bool filtered_files = false;  // DuckDB has tested the condition of a scan on its files
};

class RunAttempts {
 public:
  // `statement` outlives it.
  explicit RunAttempts(const AnalyticalStatement& statement);
  [[nodiscard]] const RunAttempt& current() const { return attempt_; }

  // Whether to run again, after a run that ended with `outcome`. If not, `outcome` is the answer.
  // `await_others` waits for the runs that went on beside that one, and says whether there were any.
  bool TryNext(const RunProgress& progress, std::chrono::nanoseconds took,
               const std::function<bool()>& await_others, Status* outcome);

 private:
  const AnalyticalStatement& statement_;
  RunAttempt attempt_;
  Status of_value_;  // the error that made our scans read the files
  int waits_ = 0;
};

}  // namespace kalamdb::analytics
