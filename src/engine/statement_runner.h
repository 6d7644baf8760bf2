// Runs one parsed statement to its end. On a worker it waits where it must; an I/O thread gives it
// a budget.
#pragma once

#include <cstdint>
#include <span>
#include <string>

#include "binder/sequences.h"
#include "dml/dml.h"
#include "engine/call.h"
#include "engine/deps.h"
#include "engine/statement_rows.h"
#include "query/select.h"
#include "sql/statement.h"

namespace kalamdb::engine {

class StatementRunner {
 public:
  // `session` and `budget` must outlive the runner. `budget` limits all work, because others wait
  // for this thread. A statement fails if it needs more than the budget or the row engine
  // (WorkMeter, EngineChoice::kRowOnly). Outside a transaction, a write waits even with a budget.
  StatementRunner(const EngineDeps& deps, Session* session, WorkMeter* budget = nullptr)
      : deps_(deps), session_(*session), budget_(budget) {
    if (budget != nullptr) engine_ = query::EngineChoice::kRowOnly;
  }

  // For the only statement of `call`: reuses what the call already knows about it.
  void BeginWith(const Call& call);
  // Forbids a SELECT to change a sequence.
  void SetReadOnly() { read_only_ = true; }
  // Writes rows to `rows` (Begin and Row, not End). USE changes `scope.ns`. `stop` ends reading,
  // but the runner always waits for a command that it has submitted.
  Result<StatementResult> Run(const sql::Statement& statement, Scope* scope,
                              std::span<const Value> params, StatementRows& rows, bool* truncated,
                              const StopToken& stop);
  // The plan with which `statement` was run, a SELECT or DML.
  [[nodiscard]] CachedStatement planned(const sql::Statement& statement) const {
    return {select_, dml_, statement.execute_as};
  }

  // `work` must outlive the result.
  [[nodiscard]] query::PlanOptions OptionsFor(const Scope& scope, std::span<const Value> params,
                                              WorkMeter* work) const;
  [[nodiscard]] query::RunContext ContextFor(const Scope& scope, std::span<const Value> params,
                                             WorkMeter* work) const;
  // `scope` must outlive the result.
  [[nodiscard]] query::Sequences SequencesFor(const Scope& scope) const {
    return {sources(), scope.ns, read_only_};
  }
  [[nodiscard]] const Session& session() const { return session_; }
  // With the tables of the open transaction.
  [[nodiscard]] const query::Sources& sources() const { return deps().sources; }
  Result<query::DmlPlanPtr> PlanDml(const sql::Statement& statement,
                                    const query::PlanOptions& options) const;

 private:
  [[nodiscard]] const EngineDeps& deps() const;
  Result<StatementResult> RunSelect(const sql::Select& select, const Scope& scope,
                                    std::span<const Value> params, StatementRows& rows,
                                    bool* truncated, const StopToken& stop);
  Result<StatementResult> RunDml(const sql::Statement& statement, const Scope& scope,
                                 std::span<const Value> params, StatementRows& rows,
                                 const StopToken& stop);
  // Stages the rows in the open transaction, or else sends them to the writer.
  shard::CommandOutcome Write(std::vector<shard::RowCommand> rows, WorkMeter* work);

  const EngineDeps& deps_;
  Session& session_;
  WorkMeter* const budget_;
  query::SelectPlanPtr select_;  // of the current statement
  query::DmlPlanPtr dml_;
  query::EngineChoice engine_ = query::EngineChoice::kAuto;
  bool decide_before_submit_ = false;  // see query::RunContext
  bool read_only_ = false;
};

// EXECUTE AS USER: the scope of the inner statement, or why the actor may not. Both outcomes are
// audited.
Result<Scope> ImpersonatedScope(const EngineDeps& deps, const Scope& actor,
                                const std::string& target);
// The same, as a check before the statement runs: only a refusal is audited.
Result<Scope> ImpersonatedScopeAhead(const EngineDeps& deps, const Scope& actor,
                                     const std::string& target);
// Number and size of parameters (execution.max_parameters and max_parameter_size_bytes).
Status CheckParams(const ServerConfig& config, std::span<const Value> params, sql::Dialect dialect);

}  // namespace kalamdb::engine
