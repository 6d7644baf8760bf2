// Choosing the engine: the row engine takes what it can, the analytical engine the rest.
#include "query/select.h"

#include "query/analytics.h"
#include "query/row_plan.h"
#include "query/view.h"
#include "sql/build.h"
#include "sql/clone.h"

namespace kalamdb::query {
namespace {

// If a view only selects rows and columns of one table, the row engine reads that table.
// `of_table` then gets the query that was planned.
Result<RowPlanPtr> PlanForRows(const sql::Select& select, const Sources& sources,
                               const PlanOptions& options, sql::SelectPtr* of_table) {
  Result<RowPlanPtr> plan = PlanRowSelect(select, sources, options);
  if (plan.code() != ErrorCode::kTableNotFound) return plan;
  KDB_ASSIGN_OR_RETURN(ThroughViews through, ReadThroughViews(sources, select, options.default_ns));
  if (through.views.versions.empty()) return plan;
  if (through.select != nullptr) plan = PlanRowSelect(*through.select, sources, options);
  // The analytical planner's error names the columns of the view, not of its table.
  const bool unknown = plan.code() == ErrorCode::kColumnNotFound;
  if (through.select == nullptr || unknown) return NeedsAnalytics("a view");
  *of_table = std::move(through.select);
  return plan;
}

// Whether another engine could do without this error. A timeout, a cancellation or a failure of the
// disk ends the statement. So does a wrong value, unless its row may lie outside of the page.
bool OtherEngineMaySucceed(const Status& error, bool page) {
  const ErrorCode code = error.code();
  return (page && code == ErrorCode::kExecution) || code == ErrorCode::kInvalidSql ||
         code == ErrorCode::kNotImplemented || code == ErrorCode::kLimit;
}

// The pages of one query may go to different engines, and must still fit together. So the
// analytical engine gets the order in which the row engine reads, behind what ORDER BY says. Null:
// the query is no page, or the row engine never runs it.
sql::SelectPtr InOrderOfRowEngine(const sql::Select& select, const Sources& sources,
                                  const PlanOptions& options) {
  if (select.limit == nullptr && select.offset == nullptr) return nullptr;
  sql::SelectPtr of_table;
  const Result<RowPlanPtr> plan = PlanForRows(select, sources, options, &of_table);
  if (!plan.ok()) return nullptr;
  const RowPlan& rows = **plan;
  const std::vector<size_t> order = rows.OrderOfTies();
  if (order.empty()) return nullptr;
  if (of_table == nullptr) of_table = sql::CloneSelect(select);
  const sql::TableRef& table = *of_table->from[0];
  for (const size_t ordinal : order) {
    sql::OrderItem& item = of_table->order_by.emplace_back();
    item.expr = sql::BuildColumn({table.alias.empty() ? table.table : table.alias,
                                  rows.scan().table->schema->column(ordinal).name});
    item.descending = rows.scan().reverse;
  }
  return of_table;
}

}  // namespace

bool EngineFallback::TryNext(Status* outcome, PlanOptions* options, RunContext* context) {
  const bool declined = outcome->code() == ErrorCode::kNeedsAnalytics;
  if (!of_analytics_.ok()) {
    // The first error tells more than the timeout of the slower engine. A lack of memory does not:
    // with more time the statement would succeed.
    const bool late =
        outcome->code() == ErrorCode::kTimeout && of_analytics_.reason() != Reason::kQueryMemory;
    if (declined || late) *outcome = of_analytics_;
    return false;
  }
  if (declined && options->engine == EngineChoice::kAuto) {
    options->engine = EngineChoice::kAnalyticsOnly;
    moved_ = true;
    page_ = outcome->reason() == Reason::kPageOfSegments;
    return true;
  }
  if (outcome->reason() != Reason::kQueryMemory &&
      !(moved_ && OtherEngineMaySucceed(*outcome, page_)))
    return false;
  of_analytics_ = *outcome;
  options->engine = EngineChoice::kRowOnly;
  context->walks_segments = true;
  return true;
}

Result<SelectPlanPtr> PlanSelect(const sql::Select& select, const Sources& sources,
                                 AnalyticalEngine* analytics, const PlanOptions& options) {
  std::string what = "the statement";
  if (options.engine != EngineChoice::kAnalyticsOnly) {
    sql::SelectPtr of_table;
    Result<RowPlanPtr> plan = PlanForRows(select, sources, options, &of_table);
    if (plan.ok()) return SelectPlanPtr(plan.Take());
    if (plan.code() != ErrorCode::kNeedsAnalytics || options.engine == EngineChoice::kRowOnly) {
      return plan.status();
    }
    what = plan.status().message();
  }
  if (analytics == nullptr) {
    return NotImplemented(
        fmt::format("This needs the analytical engine, which this server does not have: {}", what));
  }
  const sql::SelectPtr page = options.engine == EngineChoice::kAnalyticsOnly
                                  ? InOrderOfRowEngine(select, sources, options)
                                  : nullptr;
  return analytics->Plan(page != nullptr ? *page : select, sources, options);
}

}  // namespace kalamdb::query
