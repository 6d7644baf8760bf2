// The steps of one statement, each with its rules. They are the same on any thread and in
// any kind of transaction:
//
//   Admit -> Plan -> Read                                             SELECT
//                 -> Prepare -> Stage, or the commit thread -> Finish  INSERT, UPDATE, DELETE
//         -> statement_actions.h                                      all others
//
// The steps of SELECT and DML do not commit the statement's rows, and do not repeat themselves.
// They wait, as for a segment or for the commit of a sequence, only if their meter has no budget.
//
// When a step cannot finish, an I/O thread leaves the request to a worker (inline_run.h), and a
// worker tries again (statement_runner.h). A rule for all statements belongs here. The worker adds
// only what long statements need, such as a second look at the account before the commit.
#pragma once

#include <span>
#include <vector>

#include "binder/sequences.h"
#include "dml/dml.h"
#include "engine/deps.h"
#include "engine/session.h"
#include "engine/statement_cache.h"
#include "engine/statement_rows.h"
#include "engine/statement_traits.h"

namespace kalamdb::engine {

class StatementSteps {
 public:
  // For a statement that runs as `session->scope()`. All arguments must outlive this object, and
  // this object must outlive the options and contexts that it makes.
  //
  // `work` meters the steps, and its token stops them. If it has a budget, others wait for this
  // thread: plans then use the row engine only, and long work fails with the meter's status.
  StatementSteps(const EngineDeps& deps, Session* session, std::span<const Value> params,
                 WorkMeter* work);
  StatementSteps(const StatementSteps&) = delete;
  StatementSteps& operator=(const StatementSteps&) = delete;

  // Whether a statement of this kind may run now, with these parameters. A cached plan needs it as
  // much as a new one. Call it before Read and Prepare.
  Status Admit(const StatementTraits& traits) const;

  [[nodiscard]] query::PlanOptions Options() const;
  // Fails unless `statement` is a SELECT, INSERT, UPDATE or DELETE.
  Result<CachedStatement> Plan(const sql::Statement& statement,
                               const query::PlanOptions& options) const;

  // Fixes the statement's time, so all attempts of a statement use copies of one context.
  [[nodiscard]] query::RunContext Context() const;
  // Runs a SELECT. The caller ends `rows`. Errors: those of SelectPlan::Run.
  Status Read(const CachedStatement& plan, query::RunContext context, StatementRows& rows) const;
  // Checks the target, and finds the rows to write on a snapshot. That ends with the call, unless
  // the table has files. Errors: those of DmlPlan::Prepare.
  Result<query::PreparedDml> Prepare(const query::DmlPlan& plan, query::RunContext context) const;
  // Adds the rows to the open transaction, all or none, and answers as the commit thread does. A
  // transaction that grows too large is aborted.
  shard::CommandOutcome Stage(std::vector<shard::RowCommand> rows) const;
  // The result of a statement whose rows were committed or staged. RETURNING writes to `rows`, and
  // only RETURNING uses `context`.
  Result<StatementResult> Finish(const query::PreparedDml& prepared,
                                 const shard::CommandOutcome& outcome,
                                 const query::RunContext& context, StatementRows& rows) const;

  // With the tables of the open transaction.
  [[nodiscard]] const EngineDeps& deps() const {
    const TransactionLease& t = session_.transaction;
    return t && t->ddl != nullptr ? t->ddl->deps : committed_;
  }
  [[nodiscard]] Session& session() const { return session_; }
  [[nodiscard]] const Scope& scope() const { return session_.scope(); }
  [[nodiscard]] std::span<const Value> params() const { return params_; }
  // Only a worker has a token.
  [[nodiscard]] const StopToken& stop() const { return *work_->stop(); }

 private:
  const EngineDeps& committed_;
  Session& session_;
  const std::span<const Value> params_;
  WorkMeter* const work_;
  const query::Sequences sequences_;
};

// SHARED tables cannot be written on behalf of another user, STREAM tables take no part in
// transactions, and uploaded files must go to the table that they were stored for. Prepare checks
// this; others call it to know ahead.
Status CheckWriteTarget(const Scope& scope, const catalog::TableInfo& table, bool in_transaction);

// A transaction reads the rows of its snapshot with the newest definitions. kConflict: those of the
// plan's tables do not fit them. `plan` may be null.
Status CheckTablesFit(const query::SelectPlan* plan, const query::RunContext& context);

}  // namespace kalamdb::engine
