// EXECUTE AS USER: who may act for whom.
#pragma once

#include <span>
#include <string>

#include "engine/deps.h"
#include "sql/statement.h"

namespace kalamdb::engine {

// The user id that the statement names, or that its parameter has. NULL is no id.
Result<std::string> TargetOf(const sql::Impersonation& written, std::span<const Value> params);

// The scope of the inner statement, or why the actor may not. Both outcomes are audited.
Result<Scope> ImpersonatedScope(const EngineDeps& deps, const Scope& actor,
                                const std::string& target);
// The same, as a check before the statement runs: only a refusal is audited.
Result<Scope> ImpersonatedScopeAhead(const EngineDeps& deps, const Scope& actor,
                                     const std::string& target);

}  // namespace kalamdb::engine
