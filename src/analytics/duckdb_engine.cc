#include "analytics/duckdb_engine.h"

#include <utility>

#include "analytics/plan.h"
#include "duckdb_sql/sql_writer.h"

namespace kalamdb::analytics {

DuckDbEngine::DuckDbEngine(const query::Sources& sources, AnalyticsOptions options)
    : runner_(std::make_unique<DuckDbRunner>(sources, std::move(options))) {}

DuckDbEngine::~DuckDbEngine() = default;

Result<query::SelectPlanPtr> DuckDbEngine::Plan(const sql::Select& select,
                                                const query::Sources& sources,
                                                const query::PlanOptions& options) {
  KDB_ASSIGN_OR_RETURN(AnalyticalStatement statement, SqlWriter::Write(select, sources, options));
  return query::SelectPlanPtr(
      std::make_shared<AnalyticalPlan>(runner_.get(), std::move(statement), options));
}

int64_t DuckDbEngine::ReleaseIfIdle(int64_t monotonic_micros) {
  return runner_->ReleaseIfIdle(monotonic_micros);
}

size_t DuckDbEngine::memory_bytes() const { return runner_->memory_bytes(); }

bool DuckDbEngine::loaded() const { return runner_->loaded(); }

}  // namespace kalamdb::analytics
