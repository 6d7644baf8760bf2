// CREATE, ALTER and DROP STORAGE, STORAGE CHECK: the places for segments. Worker threads only. A
// new or changed storage is tested first.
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
