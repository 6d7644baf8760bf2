// A store, a catalog and the analytical engine with the real DuckDB above them.
#pragma once

#include "analytics/duckdb_engine.h"
#include "query_fixture.h"

namespace kalamdb::query {

class AnalyticalQueryTest : public QueryTest {
 protected:
  // The engine closes DuckDB after so many idle seconds.
  explicit AnalyticalQueryTest(int64_t idle_seconds = analytics::AnalyticsOptions().idle_seconds) {
    analytics::AnalyticsOptions options;
    options.library_path = KDB_DUCKDB_LIBRARY;
    options.temp_directory = path_;
    options.idle_seconds = idle_seconds;
    engine_ = std::make_unique<analytics::DuckDbEngine>(sources_, options);
  }
  ~AnalyticalQueryTest() override { engine_.reset(); }

  std::unique_ptr<analytics::DuckDbEngine> engine_;
};

}  // namespace kalamdb::query
