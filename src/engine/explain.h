// EXPLAIN: how a statement would run, from the plan that would run it.
#pragma once

#include <string>

#include "engine/statement_steps.h"
#include "sql/statement.h"

namespace kalamdb::engine {

// Writes rows with the kind of a plan and its text. Only ANALYZE of a SELECT runs the statement;
// ANALYZE of a write is refused. Locations in errors count from the explained statement.
Status Explain(const StatementSteps& steps, const sql::Explain& s, StatementRows& rows);

// The plan as text, for the record of a slow request; empty if there is no plan. Worker threads
// only.
std::string PlanOf(const EngineDeps& deps, const SqlRequest& request);

}  // namespace kalamdb::engine
