// EXECUTE AS USER: who may act for whom.
#pragma once

#include <string>

#include "engine/deps.h"

namespace kalamdb::engine {

// The scope of the inner statement, or why the actor may not. Both outcomes are audited.
Result<Scope> ImpersonatedScope(const EngineDeps& deps, const Scope& actor,
                                const std::string& target);
// The same, as a check before the statement runs: only a refusal is audited.
Result<Scope> ImpersonatedScopeAhead(const EngineDeps& deps, const Scope& actor,
                                     const std::string& target);

}  // namespace kalamdb::engine
