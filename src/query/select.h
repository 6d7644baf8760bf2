// SELECT: planning picks the row engine where it can, the analytical engine for everything else.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "query/context.h"
#include "sql/ast.h"
#include "sql/dialect.h"

namespace kalamdb::query {

class AnalyticalEngine;
class Explanation;

enum class EngineChoice : uint8_t { kAuto, kRowOnly, kAnalyticsOnly };

struct PlanOptions {
  std::string default_ns = "default";
  // A plan is valid for other values of the same kinds and places (expr::PlacesOfValue).
  std::span<const Value> params;
  uint64_t default_limit = 0;  // limits.default_query_limit, limits.max_query_limit; 0: none
  uint64_t max_limit = 0;
  EngineChoice engine = EngineChoice::kAuto;
  sql::Dialect dialect = sql::Dialect::kKalam;
  // Whether * stands for the columns that were declared, without _seq and _deleted.
  bool declared_columns = false;
  // Types of the columns that the outputs are written into; empty: they are the answer. The rows of
  // VALUES go to these directly, not by way of the type that the rows have in common.
  std::vector<DataType> written_into;
  // What planning may spend; null: no bound. As RunContext::work.
  WorkMeter* work = nullptr;
  // The role that will see planning errors. These errors name columns, so a table that this role
  // may not read is refused first. Each run checks the rights of its own role again.
  Role reader = Role::kSystem;
};

// Immutable, shared between threads and runs; keeps no identity and no values.
class SelectPlan {
 public:
  virtual ~SelectPlan() = default;
  // Rights are checked against context.role each time. kRetry: a table changed since planning, plan
  // again. kNeedsPool (only when context.work has a budget): drop what was emitted and run it on
  // a worker thread without one. kNeedsAnalytics: nothing was emitted; a sort or DISTINCT outgrew
  // the row engine's memory, see FallBackToAnalytics. `truncated` is set when a configured
  // limit cut the result.
  virtual Status Run(const RunContext& context, ResultSink& sink, bool* truncated) const = 0;
  [[nodiscard]] virtual const std::vector<ResultColumn>& columns()
      const = 0;  // empty when known only by running
  // The columns as far as planning knows them; an unknown type is kNull.
  [[nodiscard]] virtual std::vector<ResultColumn> ExpectedColumns() const { return columns(); }
  [[nodiscard]] virtual bool analytical() const = 0;
  [[nodiscard]] virtual bool stale() const = 0;  // a table it read was changed
  // Visits only stored tables.
  using TableVisitor = std::function<void(const catalog::TableInfo&)>;
  virtual void ForEachTable(const TableVisitor& visit) const = 0;
  // False: the plan reads one key, or no table at all; context.view then need not be a snapshot.
  [[nodiscard]] virtual bool needs_snapshot() const { return true; }
  [[nodiscard]] virtual size_t memory_bytes() const = 0;
  // Describes how the plan would run with out->context() (query/explanation.h). Worker threads
  // only.
  virtual Status Explain(Explanation* out) const = 0;
};
using SelectPlanPtr = std::shared_ptr<const SelectPlan>;

// Call it with the outcome of a run. True: the run outgrew the row engine, and `options` now ask
// for the analytical one. The caller then plans and runs the statement again.
bool FallBackToAnalytics(ErrorCode outcome, PlanOptions* options);

// `analytics` may be null (minimal build): what needs it is then refused with kNotImplemented.
Result<SelectPlanPtr> PlanSelect(const sql::Select& select, const Sources& sources,
                                 AnalyticalEngine* analytics, const PlanOptions& options);

}  // namespace kalamdb::query
