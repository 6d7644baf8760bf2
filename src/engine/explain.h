// EXPLAIN: how a statement would run, from the plan that would run it.
#pragma once

#include <span>
#include <string>

#include "engine/deps.h"
#include "engine/statement_rows.h"
#include "engine/statement_runner.h"
#include "sql/statement.h"

namespace kalamdb::engine {

// Rows of a kind of plan and its text. Nothing is run, but for ANALYZE of a SELECT; ANALYZE of what
// writes is refused. Locations in errors count from the explained statement.
Status Explain(const EngineDeps& deps, const StatementRunner& runner, const Scope& scope,
               const sql::Explain& s, std::span<const Value> params, const StopToken& stop,
               StatementRows& rows);

// The same as text, for the record of a request that was slow; empty when there is no plan to tell.
// Worker threads only.
std::string PlanOf(const EngineDeps& deps, const SqlRequest& request);

}  // namespace kalamdb::engine
