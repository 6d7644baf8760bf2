// CREATE, ALTER and DROP STORAGE, STORAGE CHECK: the places for segments. Worker threads only. A
// new or changed storage is tested first.
#pragma once

#include <string>

#include "admin/deps.h"
#include "sql/statement.h"

namespace kalamdb::admin {

// Each returns the message of its result. The caller is an admin.
Result<Report> CreateStorage(const Deps& deps, const Scope& scope, const sql::CreateStorage& s,
                             const StopToken& stop);
Result<Report> AlterStorage(const Deps& deps, const Scope& scope, const sql::AlterStorage& s,
                            const StopToken& stop);
Result<Report> DropStorage(const Deps& deps, const Scope& scope, const sql::DropStorage& s,
                           const StopToken& stop);

Status CheckStorage(const Deps& deps, const sql::CheckStorage& s, const StopToken& stop,
                    query::ResultSink& rows);
std::vector<query::ResultColumn> StorageCheckColumns();

}  // namespace kalamdb::admin
