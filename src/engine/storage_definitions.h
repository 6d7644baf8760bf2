// CREATE, ALTER and DROP STORAGE, STORAGE CHECK: where segments can be. Worker threads only; a
// storage that is made or changed is tried out first.
#pragma once

#include <string>

#include "engine/deps.h"
#include "engine/statement_rows.h"
#include "sql/statement.h"

namespace kalamdb::engine {

// Each returns the message of its result. The caller is an admin.
Result<std::string> CreateStorage(const EngineDeps& deps, const Scope& scope,
                                  const sql::CreateStorage& s, const StopToken& stop);
Result<std::string> AlterStorage(const EngineDeps& deps, const Scope& scope,
                                 const sql::AlterStorage& s, const StopToken& stop);
Result<std::string> DropStorage(const EngineDeps& deps, const Scope& scope,
                                const sql::DropStorage& s, const StopToken& stop);

Status CheckStorage(const EngineDeps& deps, const sql::CheckStorage& s, const StopToken& stop,
                    StatementRows& rows);

}  // namespace kalamdb::engine
