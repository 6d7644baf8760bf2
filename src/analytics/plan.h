// An analytical SELECT that is ready to run. Internal to the analytical engine.
#pragma once

#include <vector>

#include "analytics/duckdb_runner.h"
#include "analytics/duckdb_vector.h"
#include "analytics/run_attempts.h"
#include "duckdb_sql/statement.h"

namespace kalamdb::analytics {

class AnalyticalPlan final : public query::SelectPlan {
 public:
  // `runner` outlives it.
  AnalyticalPlan(DuckDbRunner* runner, AnalyticalStatement statement,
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
  Status RunOnce(const RunAttempt& attempt, const query::RunContext& context,
                 query::ResultSink& sink, RunProgress* progress, bool* truncated) const;
  Status Emit(const DuckDbApi& api, duckdb_result* result, query::ResultSink& sink,
              RunProgress* progress, bool* truncated) const;

  DuckDbRunner* runner_;
  AnalyticalStatement statement_;
  uint64_t row_limit_;  // 0: none
  ElementForm element_form_;
  std::vector<query::ResultColumn> no_columns_;  // types are known only to DuckDB
};

}  // namespace kalamdb::analytics
