// SELECT: planning picks the row engine where it can, the analytical engine for everything else.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "binder/context.h"
#include "binder/plan_options.h"
#include "sql/ast.h"

namespace kalamdb::query {

class AnalyticalEngine;
class Explanation;

// Immutable, shared between threads and runs; keeps no identity and no values.
class SelectPlan {
 public:
  virtual ~SelectPlan() = default;
  // Rights are checked against context.role each time. kRetry: a table changed since planning, plan
  // again. kNeedsWorker (only when context.work has a budget): drop what was emitted and run it on
  // a worker thread without one. kNeedsAnalytics: nothing was emitted; a sort or DISTINCT outgrew
  // the row engine's memory, see EngineFallback. `truncated` is set when a configured
  // limit cut the result.
  virtual Status Run(const RunContext& context, ResultSink& sink, bool* truncated) const = 0;
  [[nodiscard]] virtual const std::vector<ResultColumn>& columns()
      const = 0;  // empty when known only by running
  // All columns, with their types as far as planning knows them; an unknown one is kNull.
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

// The order in which one statement on a worker tries the engines:
//
//   1. the one that PlanSelect chooses;
//   2. the analytical engine, if the run outgrew the row engine. It spills to disk;
//   3. the row engine, if the analytical one ran out of memory. DuckDB sorts segments to give their
//      rows in the order of keys. The row engine is slower, but needs no memory for that.
//      After step 2 also if DuckDB refuses the query or meets a limit of its own, or if it fails
//      in a query with LIMIT or OFFSET, because it computes values for rows that these exclude.
//      A flush must not make such a query fail.
class EngineFallback {
 public:
  // Call it with the outcome of planning and running, unless rows have left that cannot be taken
  // back. True: plan and run again, with `options` and `context` as they are now. False: `outcome`
  // is now that of the statement.
  bool TryNext(Status* outcome, PlanOptions* options, RunContext* context);

 private:
  bool moved_ = false;   // step 2 was taken
  bool page_ = false;    // for a query with LIMIT or OFFSET
  Status of_analytics_;  // the error that led to step 3
};

// `analytics` may be null (minimal build): what needs it is then refused with kNotImplemented.
Result<SelectPlanPtr> PlanSelect(const sql::Select& select, const Sources& sources,
                                 AnalyticalEngine* analytics, const PlanOptions& options);

}  // namespace kalamdb::query
