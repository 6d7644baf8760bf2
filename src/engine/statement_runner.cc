#include "engine/statement_runner.h"

#include <fmt/format.h>

#include <utility>

#include "engine/replanning.h"
#include "engine/statement_actions.h"
#include "scan/scan.h"

namespace kalamdb::engine {

namespace {

class Attempts {
 public:
  Attempts(const StatementSteps& steps, const sql::Statement& statement, Findings* findings)
      : steps_(steps),
        statement_(statement),
        plan_(findings->plan),
        changed_engine_(findings->changed_engine),
        options_(steps.Options()),
        context_(steps.Context()) {
    // Another request may have changed the transaction's tables while this one waited.
    const TransactionLease& transaction = steps.session().transaction;
    if (transaction && transaction->ddl != nullptr) plan_ = nullptr;
    if (findings->needs_analytics) options_.engine = query::EngineChoice::kAnalyticsOnly;
    context_.decide_before_submit = findings->decide_before_submit;
  }

  Status Select(StatementRows& rows);
  Result<StatementResult> Write(StatementRows& rows);

 private:
  Status PlanIfNeeded();
  // Whether a table has changed since planning, or another engine is to try. If not, `outcome` is
  // that of the statement.
  bool NeedsAnotherPlan(Status* outcome);
  // Stages the rows in the open transaction, or else commits them.
  shard::CommandOutcome Store(std::vector<shard::RowCommand> rows);

  const StatementSteps& steps_;
  const sql::Statement& statement_;
  CachedStatementPtr& plan_;
  bool& changed_engine_;
  query::PlanOptions options_;
  query::RunContext context_;
  Replanning replanning_;
  // `plan_` stays until the new one is made, so that its tables are charged for a failure.
  bool must_plan_ = false;
};

Status Attempts::PlanIfNeeded() {
  if (plan_ != nullptr && !must_plan_ && !plan_->stale()) return {};
  KDB_ASSIGN_OR_RETURN(CachedStatement plan, steps_.Plan(statement_, options_));
  plan_ = std::make_shared<const CachedStatement>(std::move(plan));
  must_plan_ = false;
  return {};
}

bool Attempts::NeedsAnotherPlan(Status* outcome) {
  const bool keeps_engine = outcome->code() == ErrorCode::kRetry;
  must_plan_ = replanning_.IsDue(outcome, &options_, &context_);
  changed_engine_ |= must_plan_ && !keeps_engine;
  return must_plan_;
}

Status Attempts::Select(StatementRows& rows) {
  for (;;) {
    Status status = PlanIfNeeded();
    if (status.ok()) status = steps_.Read(*plan_, context_, rows);
    if (rows.begun()) return status;  // the client may have rows already
    if (!NeedsAnotherPlan(&status)) return status;
  }
}

Result<StatementResult> Attempts::Write(StatementRows& rows) {
  Status last;
  for (context_.sent_back = false;; context_.sent_back = true) {
    last = PlanIfNeeded();
    Result<query::PreparedDml> prepared = last.ok() ? steps_.Prepare(*plan_->dml, context_) : last;
    if (!prepared.ok()) {
      last = prepared.status();
      if (NeedsAnotherPlan(&last)) continue;
      if (last.code() == ErrorCode::kRetry) break;
      return last;
    }
    KDB_RETURN_IF_ERROR(rows.Accepts(*plan_->dml));
    const shard::CommandOutcome outcome = Store(std::move(prepared->rows));
    if (outcome.status.ok()) return steps_.Finish(*prepared, outcome, context_, rows);
    last = outcome.status;
    if (last.code() == ErrorCode::kRetry) {
      if (!replanning_.MayRetry()) break;
      workers::WorkerPool::AwaitShare();
    } else if (last.code() == ErrorCode::kDecideOutside && !context_.decide_before_submit) {
      context_.decide_before_submit = true;
    } else {
      return last;
    }
  }
  return Status(
      ErrorCode::kConflict,
      fmt::format("rows kept changing while the statement ran ({}); retry", last.message()));
}

shard::CommandOutcome Attempts::Store(std::vector<shard::RowCommand> rows) {
  if (rows.empty()) return {};
  const EngineDeps& deps = steps_.deps();
  // Finding the rows may have taken long. From here on the statement is done and answered.
  if (Status bad = ddl::CheckActor(deps, steps_.scope()); !bad.ok()) return {std::move(bad)};
  if (Status bad = steps_.stop().Check(); !bad.ok()) return {std::move(bad)};
  if (steps_.session().transaction) return steps_.Stage(std::move(rows));
  shard::Command command;
  command.rows = std::move(rows);
  shard::CommandOutcome outcome =
      CommitPaused(deps.executor, shard::SenderOf(steps_.scope().actor), std::move(command));
  if (outcome.status.ok()) {
    steps_.session().took_effect = true;
    query::RecordDeadRange(deps.sources, plan_->dml->table(), context_, outcome.deleted);
  }
  return outcome;
}

}  // namespace

Result<StatementResult> RunStatement(const StatementSteps& steps, const sql::Statement& statement,
                                     Findings* findings, StatementRows& rows) {
  const StatementTraits traits = TraitsOf(statement);
  KDB_RETURN_IF_ERROR(steps.Admit(traits));
  if (!traits.has_plan()) return RunAction(steps, statement, rows);
  Attempts attempts(steps, statement, findings);
  if (traits.kind != StatementKind::kSelect) return attempts.Write(rows);
  KDB_RETURN_IF_ERROR(attempts.Select(rows));
  return StatementResult(RowsGiven{});
}

}  // namespace kalamdb::engine
