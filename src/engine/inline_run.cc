#include "engine/inline_run.h"

#include <utility>

#include "engine/request_run.h"
#include "engine/short_transaction.h"
#include "engine/short_work.h"
#include "engine/statement_steps.h"
#include "engine/transaction_statements.h"

namespace kalamdb::engine {

namespace {

// Longer texts are planned each time, on a worker.
constexpr size_t kLongestKept = 16 << 10;

// --- One statement

// Makes the plan of a request that the cache does not know. False: a worker has to. If the request
// is wrong, the worker finds the same error again and reports it.
bool PlanOnlyStatement(Call* call, const InlineLimits& limits) {
  if (call->request.sql.size() > limits.planned_bytes) return false;
  const auto plan = [&]() -> Result<CachedStatement> {
    if (!call->Texts().ok() || call->Texts()->size() != 1) return NeedsWorker();
    KDB_ASSIGN_OR_RETURN(const sql::Statement statement, call->Parse(0, /*must_be_short=*/true));
    WorkMeter budget(nullptr, limits.units, ErrorCode::kNeedsWorker);
    const StatementSteps steps(call->deps, &call->session, call->request.params, &budget);
    return steps.Plan(statement, steps.Options());
  };
  Result<CachedStatement> planned = plan();
  if (planned.ok()) {
    call->findings.plan = call->KeepPlan(planned.Take());
  } else if (planned.code() == ErrorCode::kNeedsAnalytics) {
    call->findings.needs_analytics = true;
  } else {
    call->KeepNoPlan();
  }
  return planned.ok();
}

// Answers a write whose rows were committed or staged.
void AnswerWrite(Call* call, const query::PreparedDml& prepared,
                 const shard::CommandOutcome& outcome) {
  // The answer is short (HasShortAnswer) and cannot move to a worker, so it never uses this budget
  // up. The meter has one because that forbids waiting.
  WorkMeter budget(nullptr, UINT64_MAX / 2, ErrorCode::kInternal, "the answer would have to wait");
  const StatementSteps steps(call->deps, &call->session, call->request.params, &budget);
  const Scope& scope = steps.scope();
  call->answer->Start(prepared.returning() ? Pace::kCommitted : Pace::kAtOnce, nullptr);
  StatementRows rows(call->answer.get(), scope.role);
  const query::RunContext context = prepared.returning() ? steps.Context() : query::RunContext();
  const Result<StatementResult> result = steps.Finish(prepared, outcome, context, rows);
  if (!result.ok()) return call->FailAt(0, result.status());
  rows.End(scope.user);
  if (const auto* changed = std::get_if<RowsChanged>(&*result))
    call->answer->Changed(changed->kind, changed->count, scope.user);
  call->End();
}

// Commits the rows of a write outside a transaction, and answers afterwards.
void CommitWrite(const CallPtr& call, query::PreparedDml&& prepared) {
  shard::Command command;
  command.rows = std::move(prepared.rows);
  if (prepared.returning()) command.most_changed_bytes = kInlineRowBytes;
  call->Commit(std::move(command), [call, prepared = std::move(prepared)] {
    const Status& outcome = call->committed.status;
    if (BelongsOnWorker(outcome.code())) {
      call->findings.decide_before_submit = outcome.code() == ErrorCode::kDecideOutside;
      return RunOnWorker(call);  // selects its rows again, where it may wait
    }
    if (!outcome.ok()) return call->FailAt(0, outcome);
    call->session.took_effect = true;
    AnswerWrite(call.get(), prepared, call->committed);
  });
}

// OK: the call is answered, or waits for its commit. After an error nothing is written.
Status RunOnlyStatement(const CallPtr& call, const CachedStatement& plan, uint64_t units) {
  WorkMeter budget(nullptr, units, ErrorCode::kNeedsWorker);
  const StatementSteps steps(call->deps, &call->session, call->request.params, &budget);
  KDB_RETURN_IF_ERROR(steps.Admit(plan.traits));
  if (plan.select) {
    if (plan.select->analytical()) return NeedsWorker();
    call->answer->Start(Pace::kAtOnce, nullptr);
    StatementRows rows(call->answer.get(), steps.scope().role, /*at_once=*/true);
    KDB_RETURN_IF_ERROR(steps.Read(plan, steps.Context(), rows));
    rows.End(steps.scope().user);
    call->End();
    return {};
  }
  Result<query::PreparedDml> prepared = steps.Prepare(*plan.dml, steps.Context());
  if (!prepared.ok()) return prepared.status();
  if (prepared->returning())
    KDB_RETURN_IF_ERROR(StatementRows(call->answer.get(), steps.scope().role).Accepts(*plan.dml));
  const bool in_transaction = static_cast<bool>(call->session.transaction);
  if (!HasShortAnswer(*prepared, in_transaction)) return NeedsWorker();
  if (!in_transaction) {
    CommitWrite(call, prepared.Take());
    return {};
  }
  const shard::CommandOutcome staged = StageIfShort(steps, *plan.dml, std::move(prepared->rows));
  if (staged.status.ok()) AnswerWrite(call.get(), *prepared, staged);
  return staged.status;
}

bool TryOnlyStatement(const CallPtr& call, const InlineLimits& limits) {
  if (call->request.sql.size() > kLongestKept) return false;
  call->findings.plan = call->FindPlan();
  if (call->findings.plan == nullptr && !PlanOnlyStatement(call.get(), limits)) return false;
  const CachedStatement& plan = *call->findings.plan;
  call->kind = plan.traits.kind;
  if (!call->RunAs(plan.execute_as, 0)) return true;
  Status status = RunOnlyStatement(call, plan, limits.units);
  if (BelongsOnWorker(status.code())) return false;
  if (!status.ok()) call->FailAt(0, std::move(status));
  return true;
}

// --- A request of a transaction over several requests

void AnswerEndOfTransaction(Call* call, const Result<Report>& report) {
  if (!report.ok()) return call->FailAt(0, report.status());
  call->answer->Start(Pace::kAtOnce, nullptr);
  call->answer->Message(*report, call->request.user);
  call->End();
}

// For a call that holds the transaction.
bool TryInTransaction(const CallPtr& call, const InlineLimits& limits) {
  Session& session = call->session;
  const OpenTransaction& t = *session.transaction;
  // Cached plans know the committed tables only, and an aborted transaction has no rows to count.
  if (t.ddl != nullptr || t.end != OpenTransaction::End::kNone) return false;
  const TransactionEnd end = TransactionEndIn(call->request.sql);
  if (end == TransactionEnd::kNone) return TryOnlyStatement(call, limits);
  if (end == TransactionEnd::kOther || t.work->rows() > kInlineRows) return false;
  if (call->request.has_params) return false;  // a worker decides whether that is an error
  if (end == TransactionEnd::kRollback) {
    AnswerEndOfTransaction(call.get(), RollbackTransaction(&session));
    return true;
  }
  std::string id = t.id;
  Result<shard::Command> writes = BeginCommit(call->deps, &session);
  session.transaction.End();
  if (!writes.ok()) {
    call->FailAt(0, writes.status());
    return true;
  }
  call->Commit(writes.Take(), [call, id = std::move(id)] {
    AnswerEndOfTransaction(call.get(), EndCommit(&call->session, id, call->committed.status));
  });
  return true;
}

}  // namespace

bool TryInline(const CallPtr& call, const InlineLimits& limits) {
  const SqlRequest& request = call->request;
  if (request.describes()) return false;
  if (request.begins_transaction || !request.transaction.empty()) {
    if (request.atomic) return false;
    if (call->AttachTransaction().ok() && TryInTransaction(call, limits)) return true;
    call->DetachTransaction();
    return false;
  }
  if (TryOnlyStatement(call, limits)) return true;
  // A request with a plan is one statement.
  return call->findings.plan == nullptr && request.sql.size() <= limits.transaction_bytes &&
         TryShortTransaction(call, limits.units);
}

}  // namespace kalamdb::engine
