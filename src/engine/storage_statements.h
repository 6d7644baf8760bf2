// STORAGE FLUSH, STORAGE COMPACT, BACKUP, RESTORE and EXPORT USER DATA: each starts a job. Worker
// threads only. Each returns the message of its result.
#pragma once

#include <string>

#include "engine/deps.h"
#include "sql/statement.h"

namespace kalamdb::engine {

Result<std::string> WorkOnTable(const EngineDeps& deps, const sql::StorageTable& s);
Result<std::string> WorkOnAll(const EngineDeps& deps, const Scope& scope, const sql::StorageAll& s);

Result<std::string> BackupDatabase(const EngineDeps& deps, const Scope& scope,
                                   const sql::BackupDatabase& s);
Result<std::string> RestoreDatabase(const EngineDeps& deps, const Scope& scope,
                                    const sql::RestoreDatabase& s);
Result<std::string> ExportUserData(const EngineDeps& deps, const Scope& scope);

}  // namespace kalamdb::engine
