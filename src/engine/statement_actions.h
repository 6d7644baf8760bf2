// The statements that have no plan: DDL, SHOW, EXPLAIN, and those about transactions, accounts,
// storages and topics. One table says which function runs each of them, and what it answers.
// Worker threads only.
#pragma once

#include "engine/statement_steps.h"
#include "sql/statement.h"

namespace kalamdb::engine {

// Runs a statement that was admitted. The caller ends `rows`.
Result<StatementResult> RunAction(const StatementSteps& steps, const sql::Statement& statement,
                                  StatementRows& rows);

// Begins `rows` as RunAction would, but changes nothing. A statement that only shows something runs
// until `rows` refuses a row.
Status DescribeAction(const StatementSteps& steps, const sql::Statement& statement,
                      StatementRows& rows);

}  // namespace kalamdb::engine
