// INSERT, UPDATE and DELETE: from syntax to a plan that is kept, and from the plan to the writes of
// one run.
//
//   PlanInsert / PlanUpdate / PlanDelete   names, types, defaults: once per text
//   DmlPlan::Prepare                       rights, values, rows that match: per run, on a snapshot
//   shard::CommandExecutor                 commits PreparedDml::rows, all or nothing
//   PreparedDml::ChangedRows, EmitRows     what the client is told
//
// On kRetry from Prepare (the table changed) plan again; on kRetry from the executor (a row
// changed) prepare again on a new snapshot. The writer decides UPDATE and DELETE of fixed keys, and
// ON CONFLICT. Every other write waits for it, so it evaluates only cheap expressions and returns
// kDecideOutside for the rest. Such a statement is prepared again with
// context.decide_before_submit.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "binder/context.h"
#include "query/select.h"
#include "shard/command.h"
#include "sql/ast.h"

namespace kalamdb::query {

enum class DmlKind : uint8_t { kInsert, kUpdate, kDelete };

// How RETURNING turns stored rows into result rows. Shared with the plan.
class ReturningList;

class PreparedDml {
 public:
  DmlKind kind = DmlKind::kInsert;
  // For shard::Command::rows: those of the statement's table first, then what follows from them in
  // other tables. Empty: nothing matches, nothing to submit.
  std::vector<shard::RowCommand> rows;

  // The statement's row_count once the command was committed.
  [[nodiscard]] size_t ChangedRows(const shard::CommandOutcome& outcome) const;
  [[nodiscard]] bool returning() const { return returning_ != nullptr; }
  // Whether RETURNING may cost more than copying the rows: it has expressions, or repeats a column.
  [[nodiscard]] bool returning_computes() const;
  // RETURNING: writes the result for CommandOutcome::rows (none when nothing was submitted). Needs
  // nothing of `rows`, which may have been moved into the command.
  Status EmitRows(const RunContext& context, const std::vector<std::string>& stored,
                  ResultSink& sink) const;

 private:
  friend class InsertPlan;
  friend class RowSelectionPlan;
  std::shared_ptr<const ReturningList> returning_;
  std::shared_ptr<const MemoryClaim> memory_;  // accounts for `rows`, even after a move
  // What a DELETE reports at most: a STREAM table counts keys and not events, and a cascade does not
  // count. 0: report what the writer did.
  size_t most_reported_rows_ = 0;
};

// Immutable, shared between threads and runs, like SelectPlan: typed by the kinds of the
// parameters.
class DmlPlan {
 public:
  virtual ~DmlPlan() = default;
  // kNeedsWorker (only when context.work has a budget): run it on a worker thread without one.
  // kNeedsAnalytics: the statement outgrew the row engine, plan again with
  // EngineChoice::kAnalyticsOnly. The params that `context` points at are copied where the writer
  // needs them.
  virtual Result<PreparedDml> Prepare(const RunContext& context) const = 0;
  [[nodiscard]] virtual const catalog::TablePtr& table() const = 0;
  // Finds the rows that the statement reads; may be null.
  [[nodiscard]] virtual const SelectPlan* source() const = 0;
  // Columns of RETURNING; empty: none.
  [[nodiscard]] virtual const std::vector<ResultColumn>& columns() const = 0;
  // Whether Prepare reads rows: context.view must then be a snapshot.
  [[nodiscard]] virtual bool needs_snapshot() const = 0;
  // Whether the outcome depends on values of its own table's rows, and not only on their keys.
  [[nodiscard]] virtual bool reads_target() const { return true; }
  [[nodiscard]] virtual bool stale() const = 0;
  [[nodiscard]] virtual size_t memory_bytes() const = 0;
  // As SelectPlan::Explain.
  virtual Status Explain(Explanation* out) const = 0;
};
using DmlPlanPtr = std::shared_ptr<const DmlPlan>;

// These ignore the limits in PlanOptions. `analytics` may be null, as for PlanSelect.
Result<DmlPlanPtr> PlanInsert(const sql::Insert& insert, const Sources& sources,
                              AnalyticalEngine* analytics, const PlanOptions& options);
Result<DmlPlanPtr> PlanUpdate(const sql::Update& update, const Sources& sources,
                              AnalyticalEngine* analytics, const PlanOptions& options);
Result<DmlPlanPtr> PlanDelete(const sql::Delete& statement, const Sources& sources,
                              AnalyticalEngine* analytics, const PlanOptions& options);

}  // namespace kalamdb::query
