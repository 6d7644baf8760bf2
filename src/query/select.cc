// Choosing the engine: the row engine takes what it can, the analytical engine the rest.
#include "query/select.h"

#include "query/analytics.h"
#include "query/row_plan.h"
#include "query/view.h"

namespace kalamdb::query {
namespace {

// If a view only selects rows and columns of one table, the row engine reads that table.
Result<SelectPlanPtr> PlanForRows(const sql::Select& select, const Sources& sources,
                                  const PlanOptions& options) {
  Result<SelectPlanPtr> plan = PlanRowSelect(select, sources, options);
  if (plan.code() != ErrorCode::kTableNotFound) return plan;
  KDB_ASSIGN_OR_RETURN(const ThroughViews through,
                       ReadThroughViews(sources, select, options.default_ns));
  if (through.views.versions.empty()) return plan;
  if (through.select != nullptr) plan = PlanRowSelect(*through.select, sources, options);
  // The analytical planner's error names the columns of the view, not of its table.
  const bool unknown = plan.code() == ErrorCode::kColumnNotFound;
  return through.select == nullptr || unknown ? NeedsAnalytics("a view") : std::move(plan);
}

}  // namespace

bool EngineFallback::TryNext(Status* outcome, PlanOptions* options, RunContext* context) {
  const bool declined = outcome->code() == ErrorCode::kNeedsAnalytics;
  if (!out_of_memory_.ok()) {
    // Any other error, such as a timeout, is the true reason why the statement ends.
    if (declined) *outcome = out_of_memory_;
    return false;
  }
  if (declined && options->engine == EngineChoice::kAuto) {
    options->engine = EngineChoice::kAnalyticsOnly;
    return true;
  }
  if (outcome->reason() != Reason::kQueryMemory) return false;
  out_of_memory_ = *outcome;
  options->engine = EngineChoice::kRowOnly;
  context->walks_segments = true;
  return true;
}

Result<SelectPlanPtr> PlanSelect(const sql::Select& select, const Sources& sources,
                                 AnalyticalEngine* analytics, const PlanOptions& options) {
  std::string what = "the statement";
  if (options.engine != EngineChoice::kAnalyticsOnly) {
    Result<SelectPlanPtr> plan = PlanForRows(select, sources, options);
    if (plan.ok() || plan.code() != ErrorCode::kNeedsAnalytics ||
        options.engine == EngineChoice::kRowOnly) {
      return plan;
    }
    what = plan.status().message();
  }
  if (analytics == nullptr) {
    return NotImplemented(
        fmt::format("This needs the analytical engine, which this server does not have: {}", what));
  }
  return analytics->Plan(select, sources, options);
}

}  // namespace kalamdb::query
