// Takes one parsed statement through its steps on a worker, which waits where it must and tries
// again when a step asks for that.
#pragma once

#include "engine/statement_steps.h"
#include "sql/statement.h"

namespace kalamdb::engine {

// What the attempts at a statement have found out so far, on an I/O thread or on a worker.
struct Findings {
  CachedStatementPtr plan;            // null: it has none yet
  bool needs_analytics = false;       // the row engine has declined it
  bool decide_before_submit = false;  // the writer has refused to evaluate its expressions
  bool changed_engine = false;        // EngineFallback has chosen `plan`, for this run only
};

// Starts from `findings`, and leaves there the plan that ran. The caller ends `rows`. The token of
// `steps` ends reading, but a command that was submitted is always awaited.
Result<StatementResult> RunStatement(const StatementSteps& steps, const sql::Statement& statement,
                                     Findings* findings, StatementRows& rows);

}  // namespace kalamdb::engine
